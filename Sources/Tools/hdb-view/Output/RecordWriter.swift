import CompactEncoding
import JSON
import ToolKit

/// Writes records as lines of JSON or as a table. The columns of the table are aligned page by page, so that any number
/// of records needs little memory.
final class RecordWriter {
  private static let pageSize = 500

  private enum Layout {
    case columns
    /// A line for each field, where the columns do not fit the terminal.
    case blocks
  }

  private let options: OutputOptions
  private let json: (Value) -> JSON
  private let columns: [String]
  private let header: [String]
  private let output = Output.standard()
  private var page: [[String]] = []
  private var layout: Layout?
  private var count: UInt64 = 0

  convenience init(_ entry: SpecificationEntry, _ specification: Specification, _ options: OutputOptions) {
    let (types, structure) = (specification.types, entry.structure)
    self.init(columns: types.members(of: structure), options, title: Self.title) { types.json($0, structure, options) }
  }

  init(
    columns: [String], _ options: OutputOptions, title: (String) -> String = SafeText.line,
    json: @escaping (Value) -> JSON = { JSON($0) }
  ) {
    (self.columns, header, self.options, self.json) = (columns, columns.map(title), options, json)
    output.atEnd { [self] () throws(ToolError) in try writePage() }
  }

  func write(_ record: Value) throws { try write(row: json(record)) }

  func write(row json: JSON) throws {
    count += 1
    guard !options.json else { return try output.line(json) }
    let cells = columns.map { json[$0].map(RecordWriter.cell) ?? "-" }
    // Characters that are escaped on a terminal take more room there.
    page.append(output.isTerminal || output.isBrief ? cells.map { SafeText.terminal($0) } : cells)
    if page.count == RecordWriter.pageSize { try writePage() }
  }

  func end() throws {
    try writePage()
    try output.flush()
  }

  /// Writes a single record, with one line for each field.
  func writeAlone(_ record: Value) throws {
    let json = json(record)
    if options.json {
      try output.line(json)
    } else {
      var table = Table()
      for (name, value) in json.object ?? JSONObject() where !value.isNull { table.add(name, RecordWriter.cell(value)) }
      try table.write(to: output)
    }
    try output.flush()
  }

  private func writePage() throws(ToolError) {
    guard !page.isEmpty else { return }
    var widths = header.map(output.measure)
    for row in page { for (i, cell) in row.enumerated() { widths[i] = max(widths[i], output.measure(cell)) } }
    defer { page.removeAll(keepingCapacity: true) }
    if let limit = output.briefWidth, widths.reduce(-2, { $0 + $1 + 2 }) > limit { layout = .blocks }
    if layout == .blocks { return try writeBlocks() }
    let hasHeader = layout == .columns
    if !hasHeader { page.insert(header, at: 0) }
    for (number, row) in page.enumerated() {
      var line = ""
      for (i, cell) in row.enumerated() {
        line += i == row.count - 1 ? cell : cell + String(repeating: " ", count: widths[i] - output.measure(cell) + 2)
      }
      if number == 0 && !hasHeader { try output.title(line) } else { try output.line(line) }
    }
    layout = .columns
  }

  private func writeBlocks() throws(ToolError) {
    for (number, row) in page.enumerated() {
      if number > 0 || count > page.count { try output.line() }
      var table = Table()
      for (name, cell) in zip(columns, row) { table.add(name, cell) }
      try table.write(to: output)
    }
  }

  /// Converts `driveKey` to `DRIVE KEY`.
  private static func title(_ name: String) -> String {
    zip([" "] + Array(name), name).map { previous, character in
      let gap = (previous.isLowercase || previous.isNumber) && character.isUppercase ? " " : ""
      return "-_".contains(character) ? " " : gap + character.uppercased()
    }.joined()
  }

  /// The value as text without line breaks.
  static func cell(_ value: JSON) -> String {
    switch value {
    case .null: "-"
    case .string(let text): SafeText.line(text)
    default: SafeText.line(value.text())
    }
  }
}
