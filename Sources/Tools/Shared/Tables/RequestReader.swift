package import JSON
package import SchemaJSON
package import ToolKit

/// Reads the requests of a batch in the forms that people use: JSON values on one line each, over several lines or in
/// one array, or a table from a spreadsheet.
///
/// The first line with a recognizable form decides. An invalid request does not end the input: the reader returns its
/// line and the reason, and continues after it.
package struct RequestReader: ~Copyable {
  /// One request, or an invalid part of the text.
  package struct Item {
    /// The line on which the item begins, counted from 1.
    package var line: Int
    /// The request, or what is wrong with it.
    package var content: Result<JSON, FormError>
    /// What the user should know about how it was read.
    package var remarks: [String] = []
    /// The first column that has a value in this row, and matches no member.
    package var ignoredColumn: String?
    /// Whether the failure is only that the request may have been meant otherwise.
    package private(set) var isDoubt = false

    /// Refuses the request, or remarks on it if the user insists.
    package mutating func doubt(_ cause: String, isForced: Bool) {
      if isForced { remarks.append(cause) } else { (content, isDoubt) = (.failure(FormError(cause)), true) }
    }
  }

  private enum Form {
    case unknown
    case values(ValueSplitter)
    case table(TableReader)
  }

  /// The largest request, in bytes: it fits into a frame together with the rest of its message.
  package static let maximumSize = 15 << 20
  /// How many lines to search for the header of a table.
  static let titleLineLimit = 20

  private var source: LineSource
  private var form = Form.unknown
  /// The members of a request; nil when requests are not objects.
  private var fields: [RequestField]?
  private var warnings: [String] = []
  /// The lines above a table's header that look like its rows.
  private var strays: [Item] = []

  package init(_ source: consuming LineSource, fields: [RequestField]?) {
    self.source = source
    self.fields = fields
  }

  /// Goes back to the start, to read requests with other members. Not possible after ``settle()``.
  package mutating func restart(fields: [RequestField]?) {
    source.restart()
    (form, self.fields, warnings, strays) = (.unknown, fields, [], [])
  }

  package mutating func settle() { source.settle() }

  /// What the user should know about lines that belong to no item.
  package mutating func takeWarnings() -> [String] {
    if case .table(let table) = form { warnings += table.takeWarnings() }
    return exchange(&warnings, with: [])
  }

  /// Whether the requests so far are JSON values outside an array, as a program writes them one after the other.
  package var isSequence: Bool { if case .values(let splitter) = form { !splitter.isInArray } else { false } }

  /// The members that have a column; nil unless it reads a table.
  package var header: [RequestField]? { if case .table(let table) = form { table.named } else { nil } }

  /// Whether ``next()`` will probably return without waiting.
  package var isReady: Bool {
    if case .values(let splitter) = form, splitter.hasRest { return true }
    if case .table(let table) = form, table.hasRest { return true }
    return source.isReady
  }

  package mutating func next() throws(ToolError) -> Item? {
    if case .unknown = form { try recognize() }
    switch form {
    case .unknown: return nil
    case .values(var splitter):
      form = .unknown  // Not copied while it is changed.
      defer { form = .values(splitter) }
      return try splitter.next(&source)
    case .table(let table): return try strays.isEmpty ? table.next(&source) : strays.removeFirst()
    }
  }

  /// Detects the form of the text. Lines above a table's header are ignored; lines before JSON count as requests.
  private mutating func recognize() throws(ToolError) {
    var seen: [LineSource.Line] = []
    defer { if case .values = form { source.putBack(seen) } }
    while seen.count < Self.titleLineLimit, let line = try source.next() {
      if line.isBlank { continue }
      seen.append(line)
      guard let fields, !line.beginsJSON else {
        form = .values(ValueSplitter(takesArrays: self.fields == nil))
        return
      }
      if let table = try TableReader(header: line, in: &source, fields: fields) {
        // A program that sorts a table may move its header.
        for above in seen.dropLast() where table.resemblesRow(above) {
          let cause = "comes before the table's header, which is line \(line.number)"
          if source.dialect.isForced {
            warnings.append("line \(above.number) is ignored, because it \(cause)")
          } else {
            strays.append(Item(line: above.number, content: .success(.null)))
            strays[strays.count - 1].doubt("this line looks like a row, but \(cause)", isForced: false)
          }
        }
        form = .table(table)
        return
      }
    }
    guard let first = seen.first, let fields else { return }
    if seen.count == 1, TableReader.missing(in: first, fields: fields) == nil {
      form = .values(ValueSplitter(takesArrays: false))
      return
    }
    for line in seen { try source.requireUTF8(line) }
    let required = fields.filter(\.isRequired).map(\.name).joined(separator: ", ")
    let lack = seen.lazy.compactMap { line in
      TableReader.missing(in: line, fields: fields).map {
        "line \(line.number) has no column \($0.joined(separator: ", "))"
      }
    }
    throw ToolError(
      .usage, "\(source.name) is neither JSON nor a table whose header names \(required)",
      hint: lack.first ?? "line \(first.number) is: \(String(decoding: first.bytes.prefix(100), as: UTF8.self))")
  }
}
