package import Definitions
package import JSON
package import ToolKit

/// Writes records as CSV, from which a ``RequestReader`` reads the same ones.
package final class TableWriter {
  private let fields: [RequestField]
  private let isExact: Bool
  private let output = Output.standard()
  private var warned: Set<String> = []

  /// Writes the header.
  ///
  /// - Parameter isExact: whether to leave texts as they are, although spreadsheets would take them for formulas.
  package init(
    _ fields: [RequestField], of collection: RecordCollection? = nil, isExact: Bool
  ) throws(ToolError) {
    (self.fields, self.isExact) = (fields.map { collection.map($0.spelled) ?? $0 }, isExact)
    try output.line(fields.map { quoted($0.name) }.joined(separator: ","))
  }

  package func write(_ record: JSON) throws(ToolError) {
    var cells = fields.map { field -> String in
      guard let value = record[field.name], !value.isNull else { return "" }
      let text = field.cell.cell(value)
      if text.utf8.contains(13), warned.insert(field.name).inserted {
        Messages.warning(
          "the field \(field.name) contains carriage returns, which become line feeds when this "
            + "CSV is loaded again; to keep the values unchanged, use JSON output")
      }
      return value.double == nil ? quoted(text) : field.spelling?.cell(text, field.cell) ?? text
    }
    // Needless quotation marks tell a load that the row is a record.
    if let first = cells.first, first.utf8.first != UInt8(ascii: "\""),
      TableFoot.mayBegin(with: first, isAlone: cells.count > 1 && cells.dropFirst().allSatisfy(\.isEmpty))
    {
      cells[0] = "\"\(first)\""
    }
    try output.line(cells.joined(separator: ","))
  }

  /// Spreadsheets would compute such a text. An apostrophe before it stops them, and readers take that away again.
  static func looksLikeFormula(_ text: some Collection<UInt8>) -> Bool {
    text.first { $0 != UInt8(ascii: "'") }.map("=+-@\t\r".utf8.contains) == true
  }

  private func quoted(_ text: String) -> String {
    let (bytes, quote) = (text.utf8, UInt8(ascii: "\""))
    let isFormula = !isExact && Self.looksLikeFormula(bytes)
    // A first line that begins with a bracket would be taken for JSON.
    guard
      isFormula || " [{".utf8.contains(bytes.first ?? 32) || bytes.last == 32
        || bytes.contains(where: "\",;|\t\r\n".utf8.contains)
    else { return text }
    return (isFormula ? "\"'" : "\"")
      + String(decoding: bytes.flatMap { $0 == quote ? [$0, $0] : [$0] }, as: UTF8.self) + "\""
  }
}
