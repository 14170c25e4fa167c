import Autobase
import Corestore
import HypercoreCrypto
import JSON
import NodeServer
import ProtomuxRPC
import Registry
import RegistryClient
import RegistryNode
import Synchronization

/// What `registry-admin` does at a store, and no caller from outside may do.
extension DatabaseNode {
  /// A token with which one new node joins: its ``Configuration/join``, or `registry-admin run --join`.
  ///
  /// - Parameter votes: whether that node becomes an indexer, or only a writer.
  public func invite(lifetime: Duration = .seconds(86_400), votes: Bool = true) async throws -> String {
    guard lifetime >= .milliseconds(1), let milliseconds = UInt64(exactly: (lifetime / .milliseconds(1)).rounded()),
      milliseconds < 1 << 52
    else { throw RPCError(.refused("An invitation cannot last for \(lifetime)", .badRequest)) }
    let token = Shared("")
    try await change("invite") { [host] batch in
      // As any write, it waits for other processes.
      try batch.flush()
      guard try host.node.isWriter() else { throw RegistryFailure(AutobaseError.notWritable) }
      guard let live = try host.status().live, live.canBeReached else {
        throw RegistryFailure.refused(
          "The node has no address at which a new one could reach it: listen on TCP", .refused)
      }
      let made = try host.node.invite(through: live, lifetime: milliseconds, isPlain: !votes).0.token
      token.value.withLock { $0 = made }
    }
    return token.value.withLock { $0 }
  }

  /// Gives the database what a description adds to it. It does nothing if the description is an earlier one, or of another database.
  func migrate(to description: Description, _ setup: NodeSetup) async throws {
    while true {
      let present = try await look { try $0.records.definition() }
      guard !present.isRegistry, let founding = setup.founding,
        [.same, .otherSchema].contains(present.fit(of: description, founding: founding))
      else { return }
      var change: SchemaChange
      do { change = try SchemaChange(description, after: present) } catch {
        throw StartError(description: "the schema cannot be changed like that: \(error)")
      }
      if let operation = change.operation {
        try await awaitPrograms(of: change.definition)
        change.ticket = try Ticket(await append(operation))
      }
      if try await finish(change) { return }
    }
  }

  /// The other members may be starting with the new handlers at this moment, too.
  private func awaitPrograms(of definition: Definition) async throws {
    let deadline = ContinuousClock.now + .milliseconds(2 * ProgramShortage.lagMilliseconds)
    while true {
      let text = try await look { node in
        try ProgramShortage(definition, at: node).text { key in
          (try? node.card(of: key))?.name.description ?? KeyIdentifier.encode(key)
        }
      }
      if text.isEmpty { return }
      guard .now < deadline else {
        throw StartError(description: "the schema names operations that not every member has yet: \(text)")
      }
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  /// - Returns: false if another change came first.
  private func finish(_ change: SchemaChange) async throws -> Bool {
    let change = Shared(change)
    var deadline = ContinuousClock.now + Self.patience
    while true {
      switch try await look({ node in try change.value.withLock { try $0.step(at: node) } }) {
      case .done: return true
      case .lost: return false
      case .reindex:
        try await append(.reindex)
        deadline = .now + Self.patience
      case .wait(let subject):
        guard .now < deadline else { throw await timeout("\(subject), but not signed yet") }
        try await Task.sleep(for: .milliseconds(10))
      }
    }
  }

  @discardableResult
  private func append(_ operation: DatabaseOperation) async throws -> JSON {
    try JSON(parsing: await change("schema") { try $0.add([operation], hasTicket: true) })
  }

  @discardableResult
  private func change(
    _ name: String, _ body: @escaping @Sendable (inout WriteBatch) throws -> Void
  ) async throws -> [UInt8] {
    do { return try await answer(RegistryService.Call(named: name, right: .admin, writing: body)) } catch {
      throw error.orCancellation
    }
  }

  /// Runs `body` on the node's thread, and again when blocks have arrived that it lacked.
  private func look<R: Sendable>(_ body: @escaping @Sendable (RegistryNode) throws -> R) async throws -> R {
    let found = Shared<R?>(nil)
    _ = try await answer(
      RegistryService.Call(named: "look") { service in
        let result = try body(service.node)
        found.value.withLock { $0 = result }
        return []
      })
    return found.value.withLock { $0! }
  }
}
