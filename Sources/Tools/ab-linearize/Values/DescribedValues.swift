import Autobase
import AutobaseClassic
import ByteCoding
import CompactEncoding
import Hypercore
import HypercoreCrypto
import Hyperdispatch
import Hyperschema
import JSON
import SchemaJSON
import SchemaToolKit
import ToolKit

/// Decodes values by the files that a program has generated: as operations of Hyperdispatch, or else as one type of Hyperschema.
struct DescribedValues {
  private let types: SchemaTypes
  private var operations: [OperationDefinition]?
  /// The type of all values; nil while that is still to be found, and if there are operations.
  private var type: String?

  init(folder: String, _ hyperschema: HyperschemaOption, type: String?) throws {
    let schema = try SchemaFile(in: folder, hyperschema).schema
    types = SchemaTypes(schema)
    if let type {
      let named = schema.definition.types.filter { $0.name.isExactly(type) }
      let name = named.count == 1 ? named[0].fullName : type
      do { _ = try types.encoding(name) } catch {
        throw allTypes.contains(name)
          ? ToolError(.incompatible, "--type: \(error)")
          : ToolError(
            .usage, "the schema in the --spec folder has no type \(SafeText.word(type))",
            hint: "the types are: \(list(allTypes))")
      }
      self.type = name
    } else if let path = DefinitionFile.dispatch.existingPath(in: folder) {
      var reader = try RecordReader(path: path, framing: .text)
      let json = try JSONFile.parse(reader.next() ?? [], path: path)
      do { operations = try Dispatch(DispatchDefinition(json), schema: schema).definition.operations } catch {
        throw ToolError(.incompatible, "\(path): \(error)")
      }
    }
  }

  /// Nil for a value that the files do not describe to its last byte.
  mutating func operation(_ value: [UInt8], in logs: OpenLogs) throws -> ShownOperation? {
    guard let operations else {
      let type = try type ?? onlyType(of: logs.read { Self.sample(logs) } ?? [value])
      self.type = type
      return json(value, as: type).map { ShownOperation(name: type, request: $0) }
    }
    var reader = Reader(value.span.bytes)
    guard let id = try? reader.uint(), let operation = operations.first(where: { $0.id == id }) else { return nil }
    return json(Array(value[reader.position...]), as: operation.requestType).map {
      ShownOperation(name: operation.name, request: $0)
    }
  }

  private func json(_ bytes: [UInt8], as type: String) -> JSON? {
    var reader = Reader(bytes.span.bytes)
    guard let value = try? types.encoding(type).decode(from: &reader), reader.position == bytes.count else {
      return nil
    }
    return try? types.json(value, type) { KeyIdentifier.encode($0) }
  }

  private var allTypes: [String] { types.schema.definition.types.map(\.fullName) }

  private func list(_ names: [String]) -> String { names.map { SafeText.word($0) }.joined(separator: ", ") }

  /// The program's code says which type it appends. Here it must be the only one that all these values have.
  private func onlyType(of values: [[UInt8]]) throws -> String {
    let fitting = allTypes.filter { type in values.allSatisfy { json($0, as: type) != nil } }
    guard fitting.count == 1 else {
      throw ToolError(
        .usage,
        "cannot tell which type to decode the values as: \(fitting.isEmpty ? "none" : "several") of the "
          + "schema's types match them, and the --spec folder has no dispatch.json that would name the type",
        hint: "name the type of the values with --type: \(list(fitting.isEmpty ? allTypes : fitting))")
    }
    return fitting[0]
  }

  /// Nil for classic inputs, which have another layout.
  private static func sample(_ logs: OpenLogs) -> [[UInt8]]? {
    var values: [[UInt8]] = []
    for log in logs.inputs {
      let end = values.count + DatabaseEvidence.sampleCount
      for (_, message) in log.storedMessages() {
        if let value = message.value { values.append(value) }
        if values.count == end { break }
      }
    }
    return values.isEmpty ? nil : values
  }
}
