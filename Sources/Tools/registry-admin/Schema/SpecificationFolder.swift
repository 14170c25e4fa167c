import Definitions
import Glibc
import HyperDB
import Hyperdispatch
import Hyperschema
import JSON
import SchemaToolKit
import ToolKit

/// The folder of the three files: they are next to each other, or each is in the subfolder of the module that reads
/// it, as the JavaScript builders write them.
struct SpecificationFolder {
  let path: String

  func path(of file: DefinitionFile) -> String {
    let apart = "\(path)/\(file.folder)"
    return access(apart, F_OK) == 0 ? "\(apart)/\(file.rawValue)" : "\(path)/\(file.rawValue)"
  }

  /// Reads the specification; nil when the folder has no `schema.json`.
  ///
  /// - Throws: ``ToolError`` with status ``ExitStatus/usage`` for invalid files.
  func read() throws -> Specification? {
    guard let schema = try content(of: .schema) else {
      for file in [DefinitionFile.database, .dispatch] where access(path(of: file), F_OK) == 0 {
        throw ToolError(
          .usage, "the schema files are incomplete: \(path(of: file)) exists, but \(path(of: .schema)) is missing")
      }
      return nil
    }
    var specification = Specification()
    try Self.naming(path(of: .schema)) { specification.schema = try SchemaDefinition(schema) }
    SchemaFile.warnOfUnknownMembers(schema, path: path(of: .schema))
    if let release = specification.schema.oldestRelease {
      throw ToolError(
        .incompatible,
        "\(path(of: .schema)) requires hyperschema 1.\(release), but hypertools "
          + "builds and checks only files of hyperschema 1.22",
        hint: "build the files of this folder with the JavaScript modules instead")
    }
    if let database = try content(of: .database) {
      try Self.naming(path(of: .database)) {
        let definition = try DatabaseDefinition(database)
        specification.database = definition
        try Self.checkIdentifiers(database, definition)
      }
    }
    if let dispatch = try content(of: .dispatch) {
      try Self.naming(path(of: .dispatch)) { specification.dispatch = try DispatchDefinition(dispatch) }
    }
    return specification
  }

  func required() throws -> Specification {
    guard let specification = try read() else {
      throw ToolError(
        .localIO, "\(path(of: .schema)) is missing",
        hint: "`registry-admin schema build` generates it from a schema file")
    }
    return specification
  }

  /// Writes the files whose content has changed, each one atomically, and returns them.
  func write(_ specification: Specification) throws -> [DefinitionFile] {
    if mkdir(path, 0o755) != 0, errno != EEXIST { throw ToolError.system("cannot make \(path)", errno) }
    var written: [DefinitionFile] = []
    for file in DefinitionFile.allCases {
      guard let text = specification.text(of: file) else { continue }
      let path = path(of: file)
      if access(path, F_OK) == 0, try Self.bytes(path, isReplaceable: true) == Array(text.utf8) { continue }
      let target = try AtomicFile(path)
      try target.output.write(text)
      try target.commit()
      written.append(file)
    }
    return written
  }

  private func content(of file: DefinitionFile) throws -> JSON? {
    let path = path(of: file)
    guard access(path, F_OK) == 0 else { return nil }
    return try Self.parse(Self.bytes(path, isReplaceable: true), path)
  }

  static func bytes(_ path: String, isReplaceable: Bool = false) throws(ToolError) -> [UInt8] {
    var reader = try RecordReader(path: path, framing: .text, isReplaceable: isReplaceable)
    return try reader.next() ?? []
  }

  static func parse(_ bytes: [UInt8], _ path: String) throws(ToolError) -> JSON {
    try JSONFile.parse(bytes, path: path)
  }

  /// Checks that the ids in a database's file follow from the order of its entries.
  private static func checkIdentifiers(_ file: JSON, _ definition: DatabaseDefinition) throws(DatabaseError) {
    for (item, entry) in zip(file["schema"]?.array ?? [], definition.entries) {
      guard let id = item["id"]?.unsigned, id != entry.id else { continue }
      throw .malformed(
        "items of the list \"schema\" were moved or removed: \(entry.fullName) has id "
          + "\(id), but its position in that list implies id \(entry.id)")
    }
  }

  private static func naming(_ path: String, _ body: () throws -> Void) throws {
    do { try body() } catch let error as ToolError { throw error } catch {
      throw ToolError(.usage, "\(path): \(error)")
    }
  }
}
