import Autobase
import Corestore
import HypercoreCrypto
import JSON
import NodeAdmin
import NodeServer
import ProtomuxRPC
import Registry
import RegistryClient
import RegistryNode
import Synchronization

/// Invitations and schema changes, which only the process of the node may make.
extension DatabaseNode {
  /// A token with which one new node joins: its ``Configuration/join``, or `registry-admin run --join`.
  ///
  /// - Parameter votes: whether that node becomes an indexer, or only a writer.
  public func invite(lifetime: Duration = .seconds(86_400), votes: Bool = true) async throws -> String {
    guard lifetime >= .milliseconds(1), let milliseconds = UInt64(exactly: (lifetime / .milliseconds(1)).rounded()),
      milliseconds < 1 << 52
    else {
      throw RPCError(
        .refused(
          "The lifetime of an invitation must be at least 1 ms and less than 2^52 ms, not \(lifetime)", .badRequest))
    }
    let token = Shared("")
    try await change("invite") { [host] batch in
      try batch.refreshMembers()
      // Flushing suspends the call while another process writes to the store.
      try batch.flush()
      guard try host.node.isWriter() else { throw RegistryFailure(AutobaseError.notWritable) }
      guard let live = try host.status().live, live.canBeReached else {
        throw RegistryFailure.refused(
          "This node has no address at which a new node could reach it; make it listen on a TCP address", .refused)
      }
      let made = try host.node.invite(through: live, lifetime: milliseconds, isPlain: !votes).0.token
      token.value.withLock { $0 = made }
    }
    return token.value.withLock { $0 }
  }

  /// Gives the database what a description adds to it. It does nothing if the description is an earlier one, or of another database.
  func migrate(to description: Description, _ setup: NodeSetup) async throws {
    var hasRefreshed = false
    while true {
      let present = try await read { try $0.records.definition() }
      guard !present.isRegistry, let founding = setup.founding,
        [.same, .otherSchema].contains(present.fit(of: description, founding: founding))
      else { return }
      var change: SchemaChange
      do { change = try SchemaChange(description, after: present) } catch {
        throw StartError(description: "cannot change the schema: \(error)")
      }
      if let operation = change.operation {
        // Schemas only grow, so a start that has nothing to add needs no fresh read.
        guard exchange(&hasRefreshed, with: true) else {
          // Without a majority, the wait for the signature reports the failure.
          let method = CallOptions(.fresh).method(NodeMethod.status.rawValue)
          _ = try? await answer(RegistryService.Call(right: .admin, method: method, value: []))
          continue
        }
        try await requirePrograms(of: change)
        change.ticket = try Ticket(await append(operation))
      }
      switch try await change.finish(on: MigrationHost(node: self), timeout: Self.patience) {
      case .done: return
      case .lost: continue
      case .unsigned(let text): throw await timeout(text)
      }
    }
  }

  private func requirePrograms(of change: SchemaChange) async throws {
    // The other members may be starting with the new handlers at this moment, too.
    try await change.awaitPrograms(
      on: MigrationHost(node: self), timeout: .milliseconds(2 * ProgramShortage.lagMilliseconds))
    let text = try await read { node in
      try ProgramShortage(change.definition, at: node).text { key in
        (try? node.card(of: key))?.name.description ?? KeyIdentifier.encode(key)
      }
    }
    guard text.isEmpty else {
      throw StartError(description: "the schema's operations need programs that some members do not have: \(text)")
    }
  }

  private struct MigrationHost: SchemaHost {
    let node: DatabaseNode

    func read<R: Sendable>(_ body: @escaping @Sendable (RegistryNode) throws -> R) async throws -> R {
      try await node.read(body)
    }

    func reindex() async throws { try await node.append(.reindex) }

    func pause() async throws -> Bool {
      try await Task.sleep(for: .milliseconds(10))
      return true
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
  private func read<R: Sendable>(_ body: @escaping @Sendable (RegistryNode) throws -> R) async throws -> R {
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
