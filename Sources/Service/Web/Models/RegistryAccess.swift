import Basics
package import ByteCoding
import Glibc
import JSON
import ProtomuxRPC
package import Registry
package import RegistryClient
package import RegistryNode
import Transport
package import VerifiedReader

/// # Models
///
/// Reads the versions of models as a majority has signed them (``SignedRegistry``), and changes them (``Publisher``), at the
/// node of a store or at others. The methods block, and print nothing.
///
/// `RegistryAccess` reads and changes the registry at one ``Place``.
package struct RegistryAccess {
  package enum Place {
    case store(StoreMember, client: () throws -> NodeClient)
    /// - Parameter proven: where to read, if the user has named the registry by its key.
    case remote(NodeClient, RemoteNodes, proven: RemoteRegistry?)
  }

  package let place: Place
  private let view: Fixed32?

  /// - Parameter view: the expected key of the view; nil to trust the node.
  package init(_ place: Place, view: Fixed32? = nil) { (self.place, self.view) = (place, view) }

  package func read() throws -> SignedRegistry {
    switch place {
    case .store(let member, let client): try .whole(at: member, view: view, waitingWith: client)
    case .remote(_, _, let proven?): try SignedRegistry(proven, proven.find())
    case .remote(let client, let nodes, nil): try SignedRegistry(client, beside: client.servers, nodes, view: view)
    }
  }

  /// Reads the registry, after a store's running node has had a moment to learn where branches and tags point. If the registry
  /// lacks `NAME[@REVISION]`, lets a running node catch up and reads again.
  package func read(naming text: String) throws -> SignedRegistry {
    if case .store(let member, _) = place, member.isRunning, try !member.current(\.isOnlyIndexer) {
      _ = try? client().confirmState(awaitsWrites: false)
    }
    let first = try read()
    if case .store(let member, _) = place, !member.isRunning { return first }
    return try first.catchUp(toKnow: text, at: client) ? read() : first
  }

  /// Reads the registry after the node has caught up with a majority, if it reaches one.
  package func readFresh() throws -> SignedRegistry {
    _ = try SignedRegistry.catchUp(for: "", at: client)
    return try read()
  }

  /// Waits for a fresh state. Every change begins with this, so that it is not decided on stale data.
  ///
  /// - Parameter onWait: an error ends the wait for a majority.
  /// - Returns: the confirmed status, from a node that can give one.
  @discardableResult
  package func catchUp(onWait: () throws -> Void = {}) throws -> Status? {
    let client = try client()
    let end = TransportLoop.now + client.timeoutMilliseconds
    while true {
      let start = TransportLoop.now
      do { return try client.freshStatus() } catch let refusal as NodeClient.Refusal {
        // Among JavaScript nodes, the node's own state must do.
        guard refusal.code?.kind == .temporary else { return nil }
        guard refusal.allowsRetry(until: end) else {
          throw refusal.code == .noMajority ? ModelFailure.unconfirmed(waits: waits()) : refusal
        }
      } catch let silence as NodeClient.NoAnswer {
        guard case .silent = silence, case let waits = waits(), !waits.isEmpty else { throw silence }
        throw ModelFailure.unconfirmed(waits: waits)
      }
      try onWait()
      NodeClient.pause(since: start)
    }
  }

  package func readToChange() throws -> SignedRegistry {
    let status = try catchUp()
    guard case .remote(_, _, let proven?) = place else { return try read() }
    return try SignedRegistry(proven, proven.find(after: status))
  }

  package func client() throws -> NodeClient {
    switch place {
    case .remote(let client, _, _): return client
    case .store(let member, let client):
      guard member.isRunning else { throw ModelFailure.nodeNotRunning }
      return try client()
    }
  }

  private func nodeStatus() -> JSON? { try? JSON(parsing: client().call(NodeMethod.nodeStatus.rawValue)) }

  /// The most that emptying the trash frees at the node; nil if it does not say.
  package func trashByteCount() -> UInt64? { ReplicaStatus(nodeStatus()?["copies"])?.trashByteCount }

  /// Whether the node reports that its disk is nearly full.
  package func isShortOfSpace() -> Bool {
    let waits = ["problems", "waiting"].flatMap { [status = nodeStatus()] in status?[$0]?.array ?? [] }
    return waits.contains { [.diskLow, .diskFull].contains(NodeWait($0["reason"]?.string ?? "", "").knownReason) }
  }

  /// The members, as far as a running node knows which of them are down.
  package func holders() throws -> ReplicaHolders {
    let (status, live): (Status, LiveStatus?) =
      switch place {
      case .store(let member, _): (try member.current { try $0.status() }, member.live())
      case .remote(let client, _, _): (try client.status(), nodeStatus().map { LiveStatus($0) })
      }
    let members = (status.writers ?? []).filter { !$0.isRemoved }
    return ReplicaHolders(
      live?.nodes ?? [], members: members.map(\.key), indexerCount: members.count(where: \.isIndexer))
  }

  /// What the node waits for, as a hint; none if it does not say.
  func waits() -> [String] {
    guard let status = nodeStatus(), let place = try? client().place else { return [] }
    let texts = ((status["problems"]?.array ?? []) + (status["waiting"]?.array ?? [])).compactMap { $0["text"]?.string }
    var names = NamesByKey()
    for node in LiveStatus(status).nodes ?? [] { node.name.map { names.add($0, for: [node.key]) } }
    var seen: Set<String> = []
    return texts.filter { seen.insert($0).inserted }.prefix(4).map { "\(place) reports: " + names.beside($0) }
  }

  // MARK: Changes

  /// Repeats an attempt as long as other changes come between its reading and its writing.
  ///
  /// - Parameter first: the state for the first attempt, if the caller has just read one.
  package func retrying<R>(from first: SignedRegistry? = nil, _ attempt: (SignedRegistry) throws -> R?) throws -> R {
    var (stale, first) = (0, first)
    for _ in 0..<200 {
      let registry = try first.take() ?? read()
      if let result = try attempt(registry) { return result }
      stale = registry.isBehind ? stale + 1 : 0
      guard stale < 3 else { throw ModelFailure.earlierChangeUnsigned(waits: waits()) }
    }
    throw ModelFailure.alwaysOvertaken
  }

  /// Has an operation stored, and returns its ticket.
  func submit(_ operation: ModelOperation) throws -> [UInt8] {
    // A new member is in doubt until its heartbeat has arrived. No call waits for that, so poll.
    let (client, end) = (try client(), TransportLoop.now + 3 * CardExchange.Settings().renewalMilliseconds)
    while true {
      do { return try client.call(ModelOperation.method, operation.encoded()) } catch let refusal as NodeClient.Refusal
        where refusal.code == .memberInDoubt && TransportLoop.now < end
      { usleep(50_000) }
    }
  }

  /// Has an operation carried out and signed.
  ///
  /// - Returns: false when another change came first.
  package func carryOut(_ operation: ModelOperation, _ text: String) throws -> Bool {
    try signing(text) { _ = try $0.call(NodeMethod.outcome.rawValue, submit(operation)) }
  }

  /// Submits several operations, which share one wait for signatures.
  ///
  /// - Returns: whether each operation has taken effect.
  package func carryOut(each operations: [ModelOperation], _ text: String) throws -> [Bool] {
    let tickets = try operations.map { operation in
      var ticket: [UInt8]?
      _ = try signing(text) { _ in ticket = try submit(operation) }
      return ticket
    }
    return try tickets.map { ticket in
      try ticket.map { ticket in try signing(text) { _ = try $0.call(NodeMethod.outcome.rawValue, ticket) } } ?? false
    }
  }

  /// Deletes finished versions, except those that a branch or tag names by then.
  ///
  /// - Returns: the deleted versions.
  package func prune(_ name: String, _ ids: [VersionID], usesTrash: Bool) throws -> [VersionID] {
    // Deletions of one model at the same time would be one item in the trash.
    let start = SystemClock.milliseconds() - UInt64(ids.count)
    let operations = zip(ids, start...).map { id, time in
      var sight = AsSeen.Sight(name)
      sight.finished = [id]
      let message = ModelOperation.deleteVersion(name: name, id).encoded()
      let expiry = time + NodeDriver.Settings().trashMilliseconds
      return ModelOperation.asSeen(
        usesTrash ? AsSeen(message, [sight], time: time, expiry: expiry) : AsSeen(message, [sight]))
    }
    return try zip(ids, carryOut(each: operations, "the deletion")).filter(\.1).map(\.0)
  }

  package func empty(_ items: [TrashItem]) throws {
    _ = try carryOut(each: items.map { .emptyTrash(name: $0.name, time: $0.time) }, "emptying the trash")
  }

  /// Deletes an entry with its versions, and waits until that is signed.
  package func deleteModel(_ name: String) throws {
    _ = try signing("the deletion") { client in
      // The status tells any node which write to wait for, but only if it comes from the node that has stored it.
      for _ in client.servers {
        _ = try client.call("delete-entry", EntryName(name).encoded())
        let (server, status) = (client.server, try client.call(NodeMethod.status.rawValue))
        if server == client.server { return _ = try client.call(RegistryMethod.waitSigned, status) }
      }
      throw NodeClient.NoAnswer.silent(client.server, .closed)
    }
  }

  /// Runs calls that write and wait for signatures, and says what is known when they do not come.
  private func signing(_ text: String, _ body: (NodeClient) throws -> Void) throws -> Bool {
    func unsigned(_ silence: NodeClient.NoAnswer?) -> ModelFailure {
      // A node that waits for signatures answers nothing, but can still say why.
      let waits = waits()
      return .unsigned(change: text, silence: waits.isEmpty ? silence : nil, waits: waits)
    }
    do { try body(client()) } catch let refusal as NodeClient.Refusal where refusal.code == .conditionFailed {
      return false
    } catch let refusal as NodeClient.Refusal where refusal.code == .notSigned {
      throw unsigned(nil)
    } catch let silence as NodeClient.NoAnswer where !silence.isWrongKey {
      throw unsigned(silence)
    }
    return true
  }
}
