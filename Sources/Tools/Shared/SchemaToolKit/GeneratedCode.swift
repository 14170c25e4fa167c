import ToolKit

/// What the `index.js` that hyperschema generates beside `schema.json` says about lists of `bool`. It is never run.
struct GeneratedCode {
  /// Whether some list has a bit for each item, as only release 1.23 and newer ones write it.
  private(set) var hasBits = false
  /// Whether some list has a byte for each item. Older releases name that encoding for each list, even one that is a flag.
  private(set) var hasBytes = false

  /// A file that is missing, or that something else wrote, says nothing.
  init(besideSchema path: String) {
    let bytes = (try? Self.read("\(path.dropLast(DefinitionFile.schema.rawValue.count))index.js")) ?? []
    func has(_ text: String) -> Bool { bytes.indices.contains { bytes[$0...].starts(with: text.utf8) } }
    guard has("by the hyperschema compiler") else { return }
    (hasBits, hasBytes) = (has("c.bitarray"), has("c.array(c.bool)"))
  }

  private static func read(_ path: String) throws -> [UInt8] {
    var reader = try RecordReader(path: path, framing: .text)
    return try reader.next() ?? []
  }
}
