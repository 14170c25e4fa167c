import ByteCoding
public import Hyperschema

/// Makes the next version of a dispatch definition, and refuses changes that would break existing messages.
public struct DispatchBuilder {
  private var definition: DispatchDefinition
  private var types = TypeTable()
  private var previousVersion: Int
  private var counter: Int
  private var indexes: [ExactText: Int] = [:]
  /// The first operation with each id.
  private var owners: [UInt64: Int] = [:]

  /// Makes a builder that extends an existing definition, by default an empty one.
  ///
  /// - Parameter offset: the first id of the counter. For an existing definition it must be given and unchanged, since
  ///   another one would give the same operations other ids.
  public init(
    _ previous: DispatchDefinition? = nil, offset: Int? = nil, schema: Schema
  ) throws(DispatchError) {
    try self.init(stagesAfter: previous, offset: offset)
    types = schema.types
  }

  /// Makes a builder for several stages. ``stage(_:numbered:_:)`` provides the types of each.
  package init(stagesAfter previous: DispatchDefinition?, offset: Int?) throws(DispatchError) {
    if let previous, previous.offset != offset {
      throw DispatchError("Cannot change the hyperdispatch offset once it has been defined once")
    }
    definition = previous ?? DispatchDefinition(offset: offset ?? 0)
    previousVersion = definition.version
    counter = definition.offset
    for (i, operation) in definition.operations.enumerated() {
      indexes[operation.name] = i
      if owners[operation.id] == nil { owners[operation.id] = i }
    }
  }

  /// Registers the operations of one stage, which together raise the version once.
  ///
  /// - Parameter numbered: how many operations of earlier stages took their id from the counter. They are not described
  ///   again.
  package mutating func stage(
    _ types: TypeTable, numbered: Int, _ register: (inout DispatchBuilder) throws -> Void
  ) throws {
    self.types = types
    defer { self.types = TypeTable() }  // a second reference would make the next change copy the table
    counter = definition.offset + numbered
    try register(&self)
    previousVersion = definition.version
  }

  /// Adds an operation, or compares it with the existing one of that name.
  ///
  /// - Parameters:
  ///   - name: the full name.
  ///   - id: the id; by default the next one of the counter.
  /// - Throws: ``DispatchError`` when the request type is unknown or has changed, or when the id has changed or is in
  ///   use.
  public mutating func register(_ name: String, requestType: String, id: UInt64? = nil) throws(DispatchError) {
    let existing = indexes[name].map { definition.operations[$0] }
    if let id, let existing, existing.id != id {
      if owners[id] != nil {
        throw DispatchError("ID/Name mismatch for handler: \(name)")
      }
      throw DispatchError("Cannot change the assigned ID for handler: \(name)")
    }
    guard types.has(requestType) else { throw DispatchError("Invalid request type") }
    let next = id ?? UInt64(counter)
    if id == nil { counter += 1 }
    if let existing {
      guard existing.requestType.isExactly(requestType) else {
        throw DispatchError("Cannot alter the request type for a handler")
      }
      return
    }
    if let other = owners[next].map({ definition.operations[$0] }) {
      throw DispatchError(
        "Cannot give \(name) the ID \(next), which belongs to \(other.name): declare "
          + "the existing operations first, in their original order")
    }
    definition.version = previousVersion + 1
    indexes[name] = definition.operations.count
    owners[next] = definition.operations.count
    definition.operations.append(
      OperationDefinition(id: next, name: name, requestType: requestType, version: definition.version))
  }

  public func build() -> DispatchDefinition { definition }
}
