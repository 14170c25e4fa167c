public import ToolKit

/// Commands for a store, above all those that repair it, ready to copy into a shell.
public struct Remedy {
  /// The option that names the store; empty when the settings lead to it anyway.
  private let store: String

  public init(_ location: StoreLocation) throws(ToolError) {
    store = location.isNamed ? " --store \(Self.word(try location.resolve().path))" : ""
  }

  public init(store path: String) { store = " --store \(Self.word(path))" }

  /// How to repair damaged logs.
  ///
  /// - Parameter logs: their names or keys.
  public func hints(for logs: [String]) -> [String] {
    ["`hc-log clear\(store) --damaged\(name(logs))` removes damaged blocks and keeps the rest", refetching(logs)]
  }

  /// How to fetch missing blocks again.
  public func refetching(_ logs: [String]) -> String {
    "`hc-log replicate\(store) --connect KEY@ADDRESS\(name(logs))` fetches them again from a peer; "
      + "without one, restore a backup"
  }

  /// How to add to a base.
  ///
  /// - Parameter namespace: nil when it is not known.
  package func appending(toBaseIn namespace: String?) -> String {
    if namespace == "registry" {
      return "`rpc-call put-entry` and `rpc-call delete-entry` change the registry, through a node that runs"
    }
    let name = namespace.map(Self.word) ?? "NAME"
    return "`ab-linearize follow\(store) --namespace \(name) --once --append` appends lines to the base; "
      + "add the --apply and --view with which it runs"
  }

  /// The log's name as an argument. For several logs it is left out: without a name, the commands work on all logs.
  private func name(_ logs: [String]) -> String { logs.count == 1 ? " " + Self.word(logs[0]) : "" }

  /// Quotes a word for the shell if needed.
  public static func word(_ text: String) -> String {
    let isPlain = text.utf8.allSatisfy { byte in
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"):
        true
      default: "/._-+:@%,=".utf8.contains(byte)
      }
    }
    if isPlain, !text.isEmpty { return text }
    return "'" + text.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
  }
}
