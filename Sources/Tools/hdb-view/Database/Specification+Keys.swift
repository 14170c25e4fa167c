import HyperDB
import IndexEncoder

extension Specification {
  /// Whether a key in the bee does not belong to an index. It may belong to a record, or be unknown to this definition.
  func isRecord(_ key: [UInt8]) -> Bool {
    var reader = IndexKeyReader(key)
    guard let id = try? reader.uint() else { return true }
    return !database.definition.entries.contains { $0.id == id && $0.index != nil }
  }
}
