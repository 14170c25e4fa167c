import Autobase
import Hypercore

/// The role of a log in an Autobase, detected from its first block.
struct LogKind: CustomStringConvertible {
  private let layout: NodeFormat
  private let role: NodeProtocol

  /// Nil for logs of other kinds, and when the first block is missing.
  init?(of log: Hypercore) {
    guard log.length > 0, let block = try? log.get(0), let found = NodeFormat.detect(firstBlock: block) else {
      return nil
    }
    (layout, role) = found
  }

  /// The name in JSON output: `autobase-oplog`, `autobase-input` or `autobase-output`.
  var name: String {
    switch (layout, role) {
    case (.v7, _): "autobase-oplog"
    case (_, .input): "autobase-input"
    case (_, .output): "autobase-output"
    }
  }

  /// The layout of its entries: `alpha8`, `alpha9` or `v7`.
  var format: String { layout.rawValue }

  var description: String {
    switch layout {
    case .v7: "Autobase oplog"
    case .alpha8, .alpha9: "classic Autobase \(role == .input ? "input" : "output") (\(format))"
    }
  }
}
