import ToolKit

extension RPCCallTool: ToolHelp {
  static let examples = [
    "": #"""
    Load a CSV file into the collection orders on this machine, and query it:
      rpc-call --batch put-orders <orders.csv
      rpc-call list-orders --where 'total>20' --sort total --csv
    Let an identity read, and call a node by its server key and address:
      registry-admin grant ann --right read \
        --key "$(rpc-call --make-identity ann.key)"
      rpc-call --server "$(registry-admin key server)@127.0.0.1:9001" \
        --identity ann.key get-orders '{"id":1}'
    """#
  ]

  static func optionGroups(of verb: String) -> KeyValuePairs<String, String> {
    [
      "Common options": "--store --server --identity --timeout",
      "Queries with list methods": "--where --search --sort --reverse --limit --all --count --explain",
      "Loading many records": "--batch --check --keep-going --force --atomic --progress --encoding --short-rows",
      "Safe writes": "--if-absent --if-unchanged --once --idempotency-key --return",
      "Waiting for a majority": "--wait --wait-signed --consistency",
      "Output": "--csv --exact --json --hex",
      "Connecting": "--ping --make-identity --retries --base --system --dht --channel --channel-id",
      "Methods with their own encoding": "--raw --binary --schema --hyperschema --request --response",
    ]
  }
}
