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
      "Common options": "--store " + NodeSetting.names(in: .common),
      "Access": NodeSetting.names(in: .access),
      "Cluster": NodeSetting.names(in: .cluster),
      "Model files": NodeSetting.names(in: .files),
      "Backups and history": NodeSetting.names(in: .backups),
      "HTTPS": NodeSetting.names(in: .https),
      "HTTP and HTTPS": NodeSetting.names(in: .http),
      "Mirroring another hub": NodeSetting.names(in: .upstream),
      "Shell commands as methods": NodeSetting.names(in: .commands) + " --key-file",
      "Running as a service": "--check \(NodeSetting.names(in: .service)) --json --ready-fd --calls-only",
      "Tuning": NodeSetting.names(in: .tuning),
    ]
  }
}
