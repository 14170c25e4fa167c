/// Lines that will be stored permanently, from a file that may come from a text editor.
///
/// Without ``RecordFraming/textLines``, lines are raw bytes. A user should learn about a byte order mark or CR LF
/// before they are signed, so the first line causes a warning. UTF-16 is refused, since its lines cannot be split as
/// bytes.
public struct LineRecords: ~Copyable {
  private var reader: RecordReader
  private let name: String
  private let framing: RecordFraming

  /// Records of the file at `path`; `-` is standard input.
  package init(path: String, framing: RecordFraming, encoding: InputEncoding, limit: Int) throws(ToolError) {
    // First, since Swift 6.2 would release the other fields twice after an error.
    reader = try RecordReader(path: path, framing: framing, encoding: encoding, limit: limit)
    name = path == "-" ? "standard input" : path
    self.framing = framing
  }

  public mutating func nextBatch(maximum: Int, bytes: Int) throws(ToolError) -> [[UInt8]] {
    let count = reader.count
    let records = try reader.nextBatch(maximum: maximum, bytes: bytes)
    switch framing {
    case .lines: if count == 0, let first = records.first { try examine(first) }
    case .textLines:
      for (place, record) in records.enumerated() { try reader.requireUTF8(record, number: Int(count) + place + 1) }
    default: break
    }
    return records
  }

  private func examine(_ first: [UInt8]) throws(ToolError) {
    if first.starts(with: [0xff, 0xfe]) || first.starts(with: [0xfe, 0xff]) {
      throw ToolError(
        .usage, "\(name) is UTF-16 text, which cannot be split into lines as raw bytes",
        hint: "pass --encoding utf-16 to decode it")
    }
    if first.last == 0x0d {
      Messages.warning("the lines of \(name) end with CR LF, and the CR is kept; --text removes it")
    }
    if first.starts(with: [0xef, 0xbb, 0xbf]) {
      Messages.warning("\(name) begins with a byte order mark, which is kept; --text removes it")
    }
  }
}
