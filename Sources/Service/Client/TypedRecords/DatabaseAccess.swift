public import JSON
public import ProtomuxRPC
public import RegistryCalls
public import RegistryClient

/// # TypedRecords
///
/// The records of a database as `Codable` types, at a node in this process or at one that a `RegistryClient` calls.
///
/// ```swift
/// let orders = try await database.collection("order", of: Order.self)
/// try await orders.put(Order(id: 17, customer: "ann"))
/// for try await order in orders.list(index: "order-by-customer", eq: ["customer": "ann"]) { print(order.id) }
/// ```
///
/// Without a majority, a write throws `AcceptedWrite`, and a read throws `UnconfirmedRead`.
/// Methods also throw a ``RecordError`` when a type does not fit its records, a `CancellationError` when their task is cancelled,
/// and else the node's `RPCError`, whose `kind` tells a failed condition from a lost node.
public protocol DatabaseAccess: Sendable {
  /// Calls a method with JSON.
  func call(_ method: String, json request: JSON) async throws -> JSON

  /// Returns when a write is final and holds.
  ///
  /// - Parameter reply: what the write has returned, or the ticket of its `AcceptedWrite`.
  func waitUntilSigned(_ reply: JSON) async throws(RPCError)
}

/// Keeps the definition between calls.
package protocol KnownDatabase { var jsonCalls: JSONCalls { get } }

extension RegistryClient: DatabaseAccess, KnownDatabase {}

extension DatabaseAccess {
  /// Calls a method that writes, with JSON.
  ///
  /// - Returns: with `.stored`, the write's ticket if the final order may still refuse it.
  @discardableResult
  public func call(_ method: String, json request: JSON, wait: WriteWait) async throws -> JSON {
    try await ConfiguredAccess(self).send(method, request, wait)
  }

  /// The records of a collection, as values of a type.
  public func collection<Record: Codable & Sendable>(
    _ name: String, of type: Record.Type
  ) async throws -> Records<Record> {
    let access = ConfiguredAccess(self)
    return try await access.withDefinition { definition in
      Records(access, try definition.typedCollection(name).name)
    }
  }

  /// Makes all changes, or none.
  ///
  /// - Returns: the reply for ``waitUntilSigned(_:)``, as all writes do.
  @discardableResult
  public func write(_ changes: [RecordChange], wait: WriteWait = .auto) async throws -> JSON {
    try await ConfiguredAccess(self).commit(changes, wait)
  }

  /// Calls an operation of the description.
  @discardableResult
  public func perform(_ operation: String, _ request: some Encodable, wait: WriteWait = .auto) async throws -> JSON {
    let access = ConfiguredAccess(self)
    var (json, isDescribed) = (JSON.null, true)
    do {
      json = try await access.withDefinition(wait) { definition in
        isDescribed = definition.method(operation) != nil
        return try Shape(method: operation, in: definition).json(request)
      }
    } catch is RecordError where !isDescribed {
      // A command of the server may answer it.
      json = try Shape.free.json(request)
    }
    return try await access.send(operation, json, wait)
  }

  /// Calls an operation with a `replyType`, and returns what its program has replied in the final order.
  public func perform<Reply: Decodable>(
    _ operation: String, _ request: some Encodable, returning type: Reply.Type, wait: WriteWait = .auto
  ) async throws -> Reply {
    let access = ConfiguredAccess(self)
    let shape = try await access.withDefinition(wait) { try Shape(replyOf: operation, in: $0) }
    return try await shape.value(access.reply(after: perform(operation, request, wait: wait)), as: type)
  }

  /// The same database, whose reads show such a state.
  public func reading(_ consistency: Consistency) -> some DatabaseAccess {
    var access = ConfiguredAccess(self)
    access.options.consistency = consistency
    return access
  }

  /// The same database, whose writes count once: the same write with the same key, at any node, has no further effect.
  ///
  /// - Parameters:
  ///   - onReplay: called before a write returns or throws the outcome of an earlier attempt.
  ///   - onExpectedRefusal: called before a write returns that a node without a majority has stored although its own records
  ///     refuse it. Such a node stores the write because the final order decides.
  public func once(
    _ key: String, onReplay: @escaping @Sendable () -> Void = {}, onExpectedRefusal: (@Sendable () -> Void)? = nil
  ) -> some DatabaseAccess {
    var access = ConfiguredAccess(self)
    access.options.once = (key, onReplay)
    if let onExpectedRefusal { access.options.onExpectedRefusal = onExpectedRefusal }
    return access
  }
}
