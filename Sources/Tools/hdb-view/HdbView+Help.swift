import ToolKit

extension HdbView: ToolHelp {
  static let examples = [
    "": """
    Print one record of the collection orders:
      hdb-view get orders 1
    Print the orders of one customer:
      hdb-view find orders --where customer=ann
    """,
    "get": #"""
    Print the record of the collection orders whose key is 1:
      hdb-view get orders 1
    Let an identity read, and with it verify the answer of another node:
      registry-admin grant ann --right read \
        --key "$(rpc-call --make-identity ann.key)"
      hdb-view get orders 1 --peer 127.0.0.1:9001 --identity ann.key \
        --base "$(registry-admin key base)"
    """#,
    "find": """
    Print the orders of one customer:
      hdb-view find orders --where customer=ann
    Print the ten largest orders above 20:
      hdb-view find orders --where 'total>20' --sort total --reverse --limit 10
    """,
    "scan": """
    Export the collection orders as CSV:
      hdb-view scan orders --csv >export.csv
    """,
    "count": """
    Count all records of the collection orders:
      hdb-view count orders
    Count the orders of one customer:
      hdb-view count orders --where customer=ann
    """,
    "sql": """
    Print the sum of each customer's orders:
      hdb-view sql 'select customer, sum(total) from orders group by 1'
    """,
    "export": """
    Write the signed records to a file for sqlite3 and other programs:
      hdb-view export --at signed --sqlite shop.db
    """,
    "watch": """
    Watch the collection orders for three seconds:
      hdb-view watch --collection orders --timeout 3s
    Print the first two changes, each with a position to resume from:
      hdb-view watch --since 0 --count 2 --json
    """,
    "history": """
    Print the last ten changes:
      hdb-view history --tail 10
    Print all changes of the order whose key is 1:
      hdb-view history --collection orders 1
    """,
    "diff": """
    Print the unsigned changes; exit with status 1 if there are any:
      hdb-view diff signed
    Print requests that undo all changes to orders since view length 2:
      hdb-view diff --undo --collection orders 2
    """,
    "info": """
    Show the signed state, for example to compare two nodes:
      hdb-view info --at signed
    """,
    "nodes": #"""
    Let an identity read, and ask one node for all nodes of its database:
      registry-admin grant ann --right read \
        --key "$(rpc-call --make-identity ann.key)"
      hdb-view nodes --peer 127.0.0.1:9001 --identity ann.key \
        --base "$(registry-admin key base)"
    """#,
    "schema": """
    List the collections, indexes and operations:
      hdb-view schema
    """,
    "apply": """
    Rebuild the database from its logs, in the store rebuilt:
      ab-linearize order | hdb-view apply --store rebuilt
    """,
  ]

  static func optionGroups(of verb: String) -> KeyValuePairs<String, String> {
    switch verb {
    case "apply", "nodes": [:]
    case "watch":
      [
        "Output": "--json --hex",
        "Store and view": "--store --at --consistency --view --spec --hyperschema --encryption-key --view-name --sync",
        "Reading from other nodes": "--peer --base --system --dht --identity",
      ]
    default:
      [
        "Query": "--where --search --sort --reverse --limit --explain",
        "Output": "--csv --exact --json --hex",
        "Key ranges": "--gt --gte --lt --lte",
        "Filters for the registry": "--type --owner --drive-key",
        "Store and view": "--store --at --consistency --view --spec --hyperschema --encryption-key --view-name --sync",
        "Reading from other nodes": "--peer --base --system --dht --identity --timeout --verbose",
      ]
    }
  }
}
