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
/// try await orders.put(Order(id: 17, customer: "ann"), wait: .signed)
/// for try await order in orders.list(index: "order-by-customer", eq: ["customer": "ann"]) { print(order.id) }
/// ```
///
/// Methods throw a ``RecordError`` when a type does not fit its records, and else the node's `RPCError`, whose `cause` has a
/// code such as `CONDITION_FAILED`.
public protocol DatabaseAccess: Sendable {
  /// Calls a method whose request and reply are JSON.
  func call(_ method: String, json request: JSON) async throws(RPCError) -> JSON

  /// Returns when a write is final and holds.
  ///
  /// - Parameter reply: what the write has returned.
  func waitUntilSigned(_ reply: JSON) async throws(RPCError)
}

extension RegistryClient: DatabaseAccess {}

/// When a write returns.
public struct WriteWait: Hashable, Sendable {
  fileprivate let isSigned: Bool

  /// When it is on the node's disk. In the final order, a condition, a unique index or an operation can still refuse it.
  public static let stored = WriteWait(isSigned: false)
  /// When a majority of the indexers has signed it, and it holds.
  public static let signed = WriteWait(isSigned: true)
}

extension DatabaseAccess {
  /// The records of a collection, as values of a type.
  public func collection<Record: Codable & Sendable>(
    _ name: String, of type: Record.Type
  ) async throws -> Records<Record> {
    let definition = try Definition(text: await call(NodeMethod.describe.rawValue, json: [:]).utf8())
    return Records(self, try RecordForm(name, in: definition))
  }

  /// Makes all changes, or none.
  ///
  /// - Returns: the reply for ``waitUntilSigned(_:)``, as all writes do.
  @discardableResult
  public func write(_ changes: [RecordChange], wait: WriteWait = .stored) async throws -> JSON {
    try await send(NodeMethod.write.rawValue, RecordChange.json(changes), wait)
  }

  /// Calls an operation of the description.
  @discardableResult
  public func perform(_ operation: String, _ request: some Encodable, wait: WriteWait = .stored) async throws -> JSON {
    try await send(operation, RecordEncoder.json(request), wait)
  }

  /// The same database, whose reads show such a state.
  public func reading(_ consistency: Consistency) -> some DatabaseAccess {
    var access = TermedAccess(self)
    access.terms.consistency = consistency
    return access
  }

  /// The same database, whose writes count once: the same write with the same key, at any node, has no further effect.
  public func once(_ key: String) -> some DatabaseAccess { once(key) {} }

  /// The same. `onReplay` is called before a write returns or throws whose outcome is that of an earlier one.
  public func once(_ key: String, onReplay: @escaping @Sendable () -> Void) -> some DatabaseAccess {
    var access = TermedAccess(self)
    access.terms.once = (key, onReplay)
    return access
  }

  func send(_ method: String, _ request: JSON, _ wait: WriteWait) async throws -> JSON {
    guard wait.isSigned else { return try await call(method, json: request) }
    let reply: JSON
    do { reply = try await TermedAccess(self).call(method, json: request, waits: true) } catch
      where error.code == .unknownMethod
    {
      // A node of an earlier release judges by its own state.
      reply = try await call(method, json: request)
    }
    try await waitUntilSigned(reply)
    return reply
  }
}

private struct TermedAccess: DatabaseAccess {
  let database: any DatabaseAccess
  var terms = CallerTerms()

  init(_ database: some DatabaseAccess) {
    if let same = database as? TermedAccess {
      self = same
    } else {
      (self.database, terms) = (database, (database as? RegistryClient)?.terms ?? CallerTerms())
    }
  }

  func call(_ method: String, json request: JSON) async throws(RPCError) -> JSON {
    try await call(method, json: request, waits: false)
  }

  func call(_ method: String, json request: JSON, waits: Bool) async throws(RPCError) -> JSON {
    try await terms.call(method, json: request, waits: waits) { (name) throws(RPCError) in
      try await database.call(name, json: request)
    }
  }

  func waitUntilSigned(_ reply: JSON) async throws(RPCError) { try await database.waitUntilSigned(reply) }
}
