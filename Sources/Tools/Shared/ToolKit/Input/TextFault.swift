/// Why bytes cannot be read as text.
enum TextFault: Error, Equatable {
  case binary(BinaryFormat)
  /// The text begins with the byte order mark of another encoding, which has this name.
  case foreignMark(String)
  /// The text lacks the byte order mark that its encoding needs.
  case noMark
  /// A NUL byte stands where UTF-16 and UTF-32 have one.
  case nul
  /// UTF-16 is read with the wrong one of its two byte orders.
  case swappedBytes
  case invalidByte(UInt8)
  /// The text ends within a character.
  case cutOff
  /// The table of the encoding cannot be loaded.
  case noConverter

  /// The error for a fault in a line of the file that messages call `file`.
  ///
  /// - Parameter encoding: nil if the command has no `--encoding` for this file. The hint then says how to convert it.
  func error(line: Int, of file: String, in encoding: InputEncoding?) -> ToolError {
    let name = (encoding ?? .utf8).name
    func refusal(_ reason: String, hint: String) -> ToolError {
      ToolError(.usage, "line \(line) of \(file): \(reason)", hint: hint)
    }
    func advice(_ example: String) -> String {
      if encoding != nil { return InputEncoding.advice(naming: example) }
      return "save it as UTF-8, or convert it: iconv -f \(example) -t utf-8 \(file == "standard input" ? "FILE" : file)"
    }
    switch self {
    case .binary(let format): return ToolError(.usage, "\(file) is not text: it is \(format.name)", hint: format.hint)
    case .foreignMark(let other):
      return refusal(
        "the text is not \(name): it begins with the byte order mark of \(other)", hint: advice(other.lowercased()))
    case .noMark:
      return refusal(
        "the text does not begin with the byte order mark of \(name)",
        hint: "for UTF-8, leave out --encoding; otherwise name the byte order, as in --encoding utf-16le")
    case .nul:
      return refusal(
        "a NUL byte shows that the text is not \(name): it is UTF-16 or UTF-32, or was cut off",
        hint: advice("utf-16le"))
    case .swappedBytes:
      return refusal("the text has the other byte order", hint: "give --encoding utf-16be or --encoding utf-16le")
    case .invalidByte(let byte):
      return refusal(
        "the byte 0x\(String(byte, radix: 16)) is not \(name): the text is in another encoding",
        hint: name == InputEncoding.utf8.name ? advice("windows-1252") : "check --encoding; `iconv -l` lists the names")
    case .cutOff:
      return refusal(
        "the text ends in the middle of a character of \(name)", hint: "the text was cut off, or --encoding is wrong")
    case .noConverter: return ToolError(.localIO, "cannot read \(file): iconv cannot load the table of \(name)")
    }
  }
}
