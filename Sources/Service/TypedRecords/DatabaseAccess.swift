public import JSON
public import ProtomuxRPC
import RegistryCalls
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

  func send(_ method: String, _ request: JSON, _ wait: WriteWait) async throws -> JSON {
    let reply = try await call(method, json: request)
    if wait.isSigned { try await waitUntilSigned(reply) }
    return reply
  }
}
