package import ByteCoding
package import Definitions
package import Hyperbee
import HypercoreCrypto
import IndexEncoder

/// The settings of a cluster in one state of its view (docs/reference/formats/settings.md).
package struct SettingTable {
  package struct Setting: Hashable {
    package let name: [UInt8]
    /// How often it was removed. A new value must name this count, and so cannot undo a removal that it has not seen.
    package fileprivate(set) var removalCount: UInt64
    package fileprivate(set) var value: [UInt8]

    fileprivate init(_ name: [UInt8], note: [UInt8]) throws {
      var reader = Reader(note.span.bytes)
      (self.name, removalCount, value) = (name, try reader.uint(), reader.rest())
    }

    fileprivate var note: [UInt8] { prefixed(removalCount, value) }

    /// The value as a list. Applying does not check values, so an undecodable one counts as empty.
    package func items<Item: CompactDecodable>() -> [Item] {
      let bytes = value
      var reader = Reader(bytes.span.bytes)
      return (try? reader.array(minimumSize: 1)) ?? []
    }

    /// The operation that replaces this state of the setting, and no other.
    package func setting(_ items: [some CompactEncodable]) -> DatabaseOperation {
      operation(.set, Writer.bytes { $0.array(items) })
    }

    package func operation(_ action: SettingOperation.Action, _ value: [UInt8] = []) -> DatabaseOperation {
      .configure(SettingOperation(action, name, parent: Blake2b.hash(note), value: value))
    }
  }

  private static let (prefix, stampKey) = (DatabaseView.key("setting/"), DatabaseView.key("settings"))

  private let bee: Hyperbee

  package init(_ bee: Hyperbee) { self.bee = bee }

  /// A hash of all changes so far, so that one lookup shows whether any setting has changed; nil before the first.
  package func stamp() throws -> Fixed32? { try bee.get(Self.stampKey)?.value.flatMap { Fixed32($0) } }

  package func setting(_ name: some Sequence<UInt8>) throws -> Setting {
    try Setting(Array(name), note: bee.get(Self.prefix + name)?.value ?? [0])
  }

  package func settings(beginning start: String) throws -> [Setting] {
    let first = Self.prefix + start.utf8
    var (entries, all) = (try bee.range(KeyRange(gt: first, lt: first + [0xff])), [Setting]())
    while let entry = try entries.next() {
      all.append(try Setting(Array(entry.key.dropFirst(Self.prefix.count)), note: entry.value ?? [0]))
    }
    return all
  }

  /// Applies `configure`, except for the deletion that it may carry.
  func apply(_ operation: SettingOperation) throws {
    var setting = try setting(operation.name)
    guard operation.action == .remove || operation.parent == Blake2b.hash(setting.note) else {
      throw WriteRefusal(.conditionFailed, "0", because: "the setting has changed")
    }
    guard operation.action != .enforce else { return }
    if operation.action == .remove { setting.removalCount += 1 }
    setting.value = operation.value
    let before = try stamp() ?? Fixed32()
    try bee.put(Self.prefix + setting.name, setting.note)
    try bee.put(Self.stampKey, Blake2b.hash([before.bytes, Blake2b.hash(setting.name).bytes, setting.note]).bytes)
  }
}
