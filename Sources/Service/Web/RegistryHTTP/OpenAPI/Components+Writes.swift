import ByteCoding
import Hyperschema
import JSON
import Registry

/// The schemas of records, keys, patches and transactions.
extension Components {
  var requests: TypeSchemas { TypeSchemas(.request, self) }
  var answers: TypeSchemas { TypeSchemas(.answer, self) }

  func record(_ collection: RecordCollection) -> JSON { answers.schema(collection.type) }

  func key(_ collection: RecordCollection, _ direction: TypeSchemas.Direction) -> JSON {
    named("\(collection.name) key\(direction == .request ? " input" : "")") {
      TypeSchemas(direction, self).object(collection.types.structure(collection.keyType)?.fields ?? [])
    }
  }

  /// A record to put, which may lack the fields that the node fills in.
  ///
  /// - Parameter hasKey: false if the path has the key.
  func newRecord(_ collection: RecordCollection, hasKey: Bool) -> JSON {
    let optional = collection.fills.keys.map(\.text) + (hasKey ? [] : collection.key.map(\.path))
    guard !optional.isEmpty else { return requests.schema(collection.type) }
    return named(hasKey ? "new \(collection.name)" : "\(collection.name) fields") { [self] in
      requests.object(fields(of: collection), optional: optional)
    }
  }

  /// - Parameter hasKey: false if the path has the key.
  func patch(_ collection: RecordCollection, hasKey: Bool) -> JSON {
    named("\(collection.name) patch\(hasKey ? " with key" : "")") { [self] in
      let keys = collection.key.map(\.path)
      let members = fields(of: collection).map { field -> (String, JSON) in
        let value = requests.schema(field)
        let isPlain = keys.containsExactly(field.name) || !collection.takesActions(field.name)
        return (field.name, isPlain ? value : JSONSchema.either([value, actions(field, of: collection)]))
      }
      let sections = PatchSection.allCases.map { ($0.rawValue, anyObject) }
      return JSONSchema.closedObject(members + sections, required: hasKey ? keys : []).described(
        "The fields to change. The optional field '.if' maps field names to conditions "
          + "that the stored record must satisfy. The optional field '.merge' maps field names "
          + "to objects that are merged into the stored values."
      )
    }
  }

  /// The request of `write`.
  var transaction: JSON {
    named("write request") { [self] in
      let changes = definition.collections.flatMap { collection in
        [
          change(.put, collection, "record", newRecord(collection, hasKey: true)),
          change(.patch, collection, "record", patch(collection, hasKey: true)),
          change(.delete, collection, "key", key(collection, .request)),
        ]
      }
      let flag = JSONSchema.orNull(JSONSchema.flag).described("Whether the outcome includes the stored records.")
      return JSONSchema.closedObject(
        [("changes", JSONSchema.array(JSONSchema.either(changes))), (WrittenRecords.flag, flag)], required: ["changes"])
    }
  }

  /// The answer to a write that has a reply.
  func reply(_ subject: String, _ value: JSON) -> JSON {
    named("\(subject) reply") { JSONSchema.object([("reply", value)], required: ["reply"]) }
  }

  /// The answer to a write whose caller asks for the stored records.
  ///
  /// - Parameter collection: nil for a transaction, which has records of any collection, and null for each delete.
  func storedRecords(_ collection: RecordCollection?) -> JSON {
    let subject = collection.map { "stored \($0.name)" } ?? "stored"
    let records = named("\(subject) records") { [self] in
      let record = collection.map(record) ?? JSONSchema.orNull(anyObject)
      return JSONSchema.object([("records", JSONSchema.array(record))], required: ["records"])
    }
    return reply("\(subject) records", records)
  }

  private func fields(of collection: RecordCollection) -> [FieldDefinition] {
    collection.types.structure(collection.type)?.fields ?? []
  }

  private func actions(_ field: FieldDefinition, of collection: RecordCollection) -> JSON {
    named("\(field.type) actions") { [self] in
      let value = JSONSchema.orNull(requests.schema(field.type))
      let words = ["set"] + Criterion.Comparison.allCases.map(\.rawValue)
      let sum =
        collection.takesSums(field.name) ? [("add", field.type == "float64" ? JSONSchema.number : Self.amount)] : []
      return JSONSchema.closedObject(sum + words.map { ($0, value) })
        .described(
          "A change to one field. If you include comparisons, the field's stored value must satisfy all of them.")
    }
  }

  private static let amount: JSON = ["type": "integer", "format": "int64"]

  private func change(_ kind: Change.Kind, _ collection: RecordCollection, _ member: String, _ value: JSON) -> JSON {
    named("\(kind.rawValue) \(collection.name)") { [self] in
      let name: JSON = ["type": "string", "const": .string(collection.name)]
      let members = [
        (kind.rawValue, name), (member, value), ("ifAbsent", JSONSchema.orNull(JSONSchema.flag)),
        ("ifUnchanged", JSONSchema.orNull(requests.schema(collection.type))),
      ]
      return JSONSchema.closedObject(members, required: [kind.rawValue, member])
    }
  }
}
