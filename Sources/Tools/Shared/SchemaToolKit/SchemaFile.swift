package import Hyperschema
package import JSON
package import ToolKit

/// The `schema.json` of a folder that a user names, compiled for the release of hyperschema that wrote it.
///
/// That release is the one of `--hyperschema`; else the oldest that has all that the file and its generated code use, and
/// at least 1.22. Where that leaves the bytes of a list of `bool` in doubt, a warning says so.
package struct SchemaFile {
  package let path: String
  package let text: String
  /// It lacks the application's maps.
  package let schema: Schema

  /// - Parameter status: that of the error for a file that is JSON, but no valid schema.
  package init(in folder: String, _ option: HyperschemaOption, status: ExitStatus = .incompatible) throws(ToolError) {
    let path = DefinitionFile.schema.path(in: folder)
    var reader = try RecordReader(path: path, framing: .text)
    let bytes = try reader.next() ?? []
    let json = try JSONFile.parse(bytes, path: path)
    (self.path, text) = (path, String(decoding: bytes, as: UTF8.self))
    Self.warnOfUnknownMembers(json, path: path)
    do throws(SchemaError) {
      schema = try Self.compile(json, path: path, release: option.release)
    } catch {
      throw ToolError(status, "\(path): \(error)")
    }
  }

  /// A newer release may have changed the bytes with such a member.
  package static func warnOfUnknownMembers(_ json: JSON, path: String) {
    for (name, place) in SchemaDefinition.unknownMembers(of: json) {
      Messages.warning(
        "\(path): \(place) has the unknown property \(name), which is ignored; "
          + "values will be wrong if the property affects their encoding")
    }
  }

  private static func compile(_ json: JSON, path: String, release: Int?) throws(SchemaError) -> Schema {
    let definition = try SchemaDefinition(json)
    let (lists, oldest) = (definition.boolLists, definition.oldestRelease)
    let code = lists.fields.isEmpty && lists.others.isEmpty ? nil : GeneratedCode(besideSchema: path)
    let (hasBits, hasBytes) = (code?.hasBits == true, code?.hasBytes == true)
    let told = release ?? oldest ?? (hasBits ? 23 : hasBytes ? 22 : nil)
    let minor = told ?? Dialect.current.hyperschema
    let dialect = Dialect(hyperschema: minor, compactEncoding: minor < 21 ? 2 : 3)
    if let release, let least = oldest ?? (hasBits ? 23 : nil), release < least {
      Messages.warning(
        "\(path) needs hyperschema 1.\(least) or newer, but you gave --hyperschema "
          + "1.\(release); values may be encoded or decoded wrongly")
    }
    if told == nil, let list = (lists.fields + lists.others).first {
      Messages.warning(
        "\(path): the encoding of \(list), a list of bool, depends on the release of "
          + "hyperschema, which is unknown; assuming release 1.22")
      Messages.hint("name the release with --hyperschema, or put the generated index.js beside schema.json")
    } else if dialect.packsBoolFields, !hasBits, !hasBytes, let list = lists.others.first {
      Messages.warning(
        "\(path): cannot tell whether \(list) is encoded with one byte or one bit per bool; assuming one byte")
      Messages.hint("put the generated index.js beside schema.json: it shows which encoding is used")
    }
    return try Schema(
      withoutMaps: json, dialect: dialect, packsAllBoolLists: dialect.packsBoolFields && hasBits && !hasBytes
    ) { Messages.warning($0) }
  }
}
