public import JSON

/// Reads JSON files that people edit.
public enum JSONFile {
  /// Parses a file; `-` is standard input.
  ///
  /// - Throws: a usage error that names the line when the text is not JSON.
  public static func read(_ path: String) throws(ToolError) -> JSON {
    var reader = try RecordReader(path: path, framing: .text)
    return try parse(try reader.next() ?? [], path: path == "-" ? "standard input" : path)
  }

  public static func parse(_ bytes: [UInt8], path: String) throws(ToolError) -> JSON {
    do { return try JSON(parsing: bytes) } catch {
      let line = bytes.prefix(error.offset).count { $0 == 0x0a } + 1
      let rest = bytes[min(error.offset, bytes.count)...]
      let isComment = [[0x2f, 0x2f], [0x2f, 0x2a], [0x23]].contains { rest.starts(with: $0) }
      throw ToolError(.usage, "\(path):\(line): \(error)", hints: isComment ? ["JSON has no comments"] : [])
    }
  }
}
