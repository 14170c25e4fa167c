import JSON
import SchemaJSON
import ToolKit

/// Reads requests from a table, one per row. The header names the members in any order. Letter case, blanks, hyphens
/// and underscores do not matter. Other columns are ignored, like unknown members in JSON.
struct TableReader {
  private static let rowLineLimit = 200
  private static let separators = Array("\t;,|".utf8)

  private let separator: UInt8
  /// The member in each column; nil for columns to ignore.
  private let columns: [RequestField?]

  /// Creates a reader for a table with this header; nil when the line does not name all required members.
  ///
  /// - Throws: when two columns name the same member.
  init?(header: LineSource.Line, fields: [RequestField]) throws(ToolError) {
    for separator in Self.separators {
      let columns = Self.columns(header, separator, fields)
      let names = columns.compactMap { $0?.name }
      guard !names.isEmpty, fields.allSatisfy({ !$0.isRequired || names.contains($0.name) }) else { continue }
      if let name = names.first(where: { name in names.count { $0 == name } > 1 }) {
        throw ToolError(.usage, "line \(header.number) of standard input: two columns are called \(name)")
      }
      self.separator = separator
      self.columns = columns
      return
    }
    return nil
  }

  /// The required members that a line lacks to be the header; nil when it names no member at all.
  static func missing(in line: LineSource.Line, fields: [RequestField]) -> [String]? {
    let readings = separators.map { columns(line, $0, fields).compactMap { $0?.name } }
    guard let names = readings.max(by: { $0.count < $1.count }), !names.isEmpty else { return nil }
    return fields.filter { $0.isRequired && !names.contains($0.name) }.map(\.name)
  }

  /// The field that each cell of a header names. A field's other name counts only if no cell has its main name.
  private static func columns(
    _ header: LineSource.Line, _ separator: UInt8, _ fields: [RequestField]
  ) -> [RequestField?] {
    var row = TableRow(separator: separator)
    row.take(header.bytes)
    let cells = row.cells.map { plain($0) }
    return cells.map { cell in
      fields.first { plain($0.name) == cell }
        ?? fields.first { $0.otherName.map(plain) == cell && !cells.contains(plain($0.name)) }
    }
  }

  private static func plain(_ name: String) -> String {
    name.lowercased().filter { $0 != " " && $0 != "-" && $0 != "_" }
  }

  func next(_ source: inout LineSource) throws(ToolError) -> RequestReader.Item? {
    while let first = try source.next() {
      var row = TableRow(separator: separator)
      row.take(first.bytes)
      var others: [LineSource.Line] = []
      while row.isOpen, others.count < Self.rowLineLimit, let line = try source.next() {
        others.append(line)
        row.take(line.bytes)
      }
      guard !row.isOpen, !row.hasStrayText else {
        source.putBack(others)
        let cause =
          row.isOpen || !others.isEmpty
          ? "a quotation mark is never closed"
          : "text follows a closing quotation mark; write one inside a cell as \"\""
        return RequestReader.Item(line: first.number, content: .failure(FormError(cause)))
      }
      if row.cells.allSatisfy(\.isEmpty) { continue }
      let bytes = first.bytes + others.flatMap(\.bytes)
      if let found = TextDecoder.invalidByte(in: bytes) {
        return RequestReader.Item(
          line: first.number,
          content: .failure(
            FormError("the byte 0x\(String(found.byte, radix: 16)) is not UTF-8: the table is in another encoding")))
      }
      do throws(FormError) {
        return RequestReader.Item(line: first.number, content: .success(try request(row.cells)))
      } catch {
        return RequestReader.Item(line: first.number, content: .failure(error))
      }
    }
    return nil
  }

  private func request(_ cells: [String]) throws(FormError) -> JSON {
    if let extra = cells.dropFirst(columns.count).first(where: { !$0.isEmpty }) {
      throw FormError("there are more cells than columns: \(extra)")
    }
    var object = JSONObject()
    for (cell, field) in zip(cells, columns) where !cell.isEmpty {
      guard let field else { continue }
      // The type of the member refuses text that is not a valid value, and names what it expects.
      object[field.name] = field.isText ? .string(cell) : Self.value(cell)
    }
    return .object(object)
  }

  /// Parses a cell as JSON. Also accepts capitals, since spreadsheets write TRUE.
  private static func value(_ cell: String) -> JSON {
    for text in [cell, cell.lowercased()] {
      if let value = try? JSON(parsingExactly: Array(text.utf8)) { return value }
    }
    return .string(cell)
  }
}
