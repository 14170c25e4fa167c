import ArgumentParser
import Glibc
import ToolKit

/// A database for other programs, which is built in a temporary file and then copied to its place.
///
/// SQLite writes its pages in no order, and reads them again. A share or a mounted bucket may allow neither.
final class SQLExport {
  private let connection: SQLConnection
  /// The open temporary file. It has no name, so a killed process leaves nothing behind.
  private let descriptor: Int32
  private let name: String

  /// - Parameter target: what messages call the finished file.
  init(in folder: String, for target: String) throws {
    let name = "the temporary copy of \(target) in \(folder)"
    var template = Array("\(folder)/.hypertools-export-XXXXXX".utf8CString)
    let descriptor = mkstemp(&template)
    guard descriptor >= 0 else { throw ToolError.system("cannot create \(name)", errno) }
    let path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    defer { unlink(path) }
    connection = try SQLConnection(path: path, name: name)
    self.descriptor = descriptor
    self.name = name
  }

  deinit { close(descriptor) }

  /// The table names no collation, since other programs lack ours.
  func add(_ table: SQLTable, from scan: TwoEndedScan) throws {
    try table.create(in: connection, collatesTimes: false)
    try table.fill(in: connection, from: scan, OutputOptions.parse([]))
    for column in table.columns where column.type == .date {
      try spellAlike(SQLNames.quoted(column.name), of: SQLNames.quoted(table.name))
    }
  }

  func copy(to output: Output) throws {
    var buffer = [UInt8](repeating: 0, count: 1 << 20)
    while true {
      let count = read(descriptor, &buffer, buffer.count)
      guard count >= 0 else { throw ToolError.system("cannot read \(name)", errno) }
      if count == 0 { return }
      try output.write(Array(buffer.prefix(count)))
    }
  }

  /// Gives all times of a column the longest form among them. Other programs compare times as text, or take the form
  /// of the first value for that of all.
  private func spellAlike(_ column: String, of table: String) throws {
    let isPlain = "\(column) GLOB '????-*'"
    let longest = "(SELECT max(length(\(column))) FROM \(table) WHERE \(isPlain))"
    let padded = "substr(\(column) || substr('\(SQLTime.zeros)', length(\(column)) + 1), 1, \(longest))"
    try connection.execute(
      "UPDATE \(table) SET \(column) = \(padded) WHERE \(isPlain) AND length(\(column)) < \(longest)")
  }
}
