package import JSON
package import ToolKit

/// Writes records as CSV, from which a ``RequestReader`` reads the same ones.
package final class TableWriter {
  private let fields: [RequestField]
  private let output = Output.standard()
  private var warned: Set<String> = []

  /// Writes the header.
  package init(_ fields: [RequestField]) throws(ToolError) {
    self.fields = fields
    try output.line(fields.map { Self.quoted($0.name) }.joined(separator: ","))
  }

  package func write(_ record: JSON) throws(ToolError) {
    let cells = fields.map { field -> String in
      guard let value = record[field.name], !value.isNull else { return "" }
      let text = field.cell.cell(value)
      if text.utf8.contains(13), warned.insert(field.name).inserted {
        Messages.warning("\(field.name) has carriage returns, which a load of CSV makes line feeds; JSON keeps them")
      }
      return value.double == nil ? Self.quoted(text) : text
    }
    try output.line(cells.joined(separator: ","))
  }

  /// Spreadsheets would compute such a text. An apostrophe before it stops them, and readers take that away again.
  static func looksLikeFormula(_ text: some Collection<UInt8>) -> Bool {
    text.first { $0 != UInt8(ascii: "'") }.map("=+-@\t\r".utf8.contains) == true
  }

  private static func quoted(_ text: String) -> String {
    let (bytes, quote) = (text.utf8, UInt8(ascii: "\""))
    let isFormula = looksLikeFormula(bytes)
    // A first line that begins with a bracket would be taken for JSON.
    guard
      isFormula || " [{".utf8.contains(bytes.first ?? 32) || bytes.last == 32
        || bytes.contains(where: "\",;|\t\r\n".utf8.contains)
    else { return text }
    return (isFormula ? "\"'" : "\"")
      + String(decoding: bytes.flatMap { $0 == quote ? [$0, $0] : [$0] }, as: UTF8.self) + "\""
  }
}
