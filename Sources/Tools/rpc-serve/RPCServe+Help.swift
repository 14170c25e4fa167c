import ToolKit

extension RPCServe: ToolHelp {
  static let examples = [
    "": #"""
    Serve the default store, with model files and a web UI:
      rpc-serve --listen 127.0.0.1:9001 --http 127.0.0.1:8080 --drives
    Answer the method upper with a shell command, for one caller, without a store:
      rpc-serve --key-file server.key --listen 127.0.0.1:9002 \
        --exec 'upper=tr a-z A-Z' \
        --allow-write "$(rpc-call --make-identity ann.key)"
    """#
  ]

  static func optionGroups(of verb: String) -> KeyValuePairs<String, String> {
    [
      "Common options": "--store --listen --http --drives --rights --name",
      "Access": "--allow-write --admin --open-write --write-log",
      "Cluster": "--cluster --cluster-secret --peer --advertise --dht --dht-port --share",
      "Model files": "--keep --trash --http-uploads",
      "Backups and history": "--backup --backup-secrets --keep-backups --keep-history --drop-hashes",
      "HTTPS": "--https --tls-certificate --tls-key",
      "HTTP and HTTPS":
        "--http-read --http-tokens --http-url --http-origin --http-app-origin --http-connections --http-group --http-mode",
      "Mirroring another hub":
        "--upstream --upstream-allow --upstream-token --upstream-refresh --upstream-keep --upstream-redirect",
      "Shell commands as methods": "--exec --exec-lines --jobs --key-file",
      "Running as a service": "--check --verbose --json --ready-fd --calls-only",
      "Tuning": "--sync --timeout --max-connections --ack-interval --ack-threshold --write-delay",
    ]
  }
}
