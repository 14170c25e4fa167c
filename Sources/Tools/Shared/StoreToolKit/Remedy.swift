public import ToolKit

/// Commands for a store, above all those that repair it, ready to copy into a shell.
public struct Remedy {
  /// The option that names the store; empty when the settings lead to it anyway.
  private let store: String

  public init(_ location: StoreLocation) throws(ToolError) {
    store = location.isNamed ? " --store \(SafeText.word(try location.resolve().path))" : ""
  }

  public init(store path: String) { store = " --store \(SafeText.word(path))" }

  /// How to repair damaged logs.
  ///
  /// - Parameter logs: their names or keys.
  public func hints(for logs: [String]) -> [String] {
    ["`hc-log clear\(store) --damaged\(name(logs))` removes damaged blocks and keeps the rest", refetching(logs)]
  }

  /// How to fetch missing blocks again.
  public func refetching(_ logs: [String]) -> String {
    "`hc-log replicate\(store) --connect KEY@ADDRESS\(name(logs))` fetches the "
      + "missing blocks from a peer; if there is no peer, restore a backup"
  }

  /// How to add to a base.
  ///
  /// - Parameter namespace: nil when it is not known.
  package func appending(toBaseIn namespace: String?) -> String {
    if namespace == "registry" {
      return
        "to change the registry, use \(here: "rpc-call put-entry") or "
        + "\(here: "rpc-call delete-entry") while its node is running"
    }
    let name = namespace.map(SafeText.word) ?? "NAME"
    return "`ab-linearize follow\(store) --namespace \(name) --once --append` appends lines to the base; "
      + "also pass the --apply and --view options that you normally use for this base"
  }

  /// The log's name as an argument. For several logs it is left out: without a name, the commands work on all logs.
  private func name(_ logs: [String]) -> String { logs.count == 1 ? " " + SafeText.word(logs[0]) : "" }
}
