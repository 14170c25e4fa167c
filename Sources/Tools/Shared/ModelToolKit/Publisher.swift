import ByteCoding
import Corestore
import JSON
package import Registry
import RegistryClient
package import RegistryNode
import ToolKit
import Transport
import ViewToolKit

/// Carries out a ``Publication`` with the nodes of a registry, and says in words why it does not get on.
package struct Publisher {
  /// Called while the publication waits, with the bytes that have moved since. An error ends it, and it takes no effect.
  package var onWait: (UInt64) throws -> Void = { _ in }
  private let start: Publication
  private let access: RegistryAccess
  private var name: String { start.name }

  /// Refuses what can be refused before any file is read.
  package init(_ name: String, _ options: Publication.Options, _ access: RegistryAccess) throws {
    (start, self.access) = (Publication(name, options), access)
    if let excess = name.isEmpty ? "name is empty" : RegistryMethod.excess("name", name) {
      throw ToolError(.usage, "the model's \(excess)")
    }
    let registry = try access.read()
    if try registry.split(name).revision != nil || name.hasPrefix("model:") && !registry.has(name) {
      throw ToolError(
        .usage, "\(name) is not a name for a new model",
        hint: "give the name alone; --tag and --branch name the version")
    }
    _ = try start.head(in: registry.notes)
    // Calls that change nothing show whether the node keeps files, and whether this caller may write.
    _ = try hold([0])
    _ = try access.submit(.moveRefs(name: name, []))
  }

  /// - Parameter make: gives the new version for its parent. The drive must have its files when it returns.
  package func run(_ make: (Publication.Named?, SignedRegistry) throws -> ModelVersion) throws -> Publication.Outcome {
    var publication = start
    let outcome: Publication.Outcome = try access.retrying { registry in
      try publication.read(registry.notes, at: SystemClock.milliseconds(), holders: access.holders) {
        try make($0, registry)
      }
      try awaitCopies(&publication)
      if case .move(let operation, let id) = publication.step {
        publication.moved(hasHeld: try access.carryOut(operation, "\(name)@\(id.short)"))
      }
      return if case .done(let outcome) = publication.step { outcome } else { nil }
    }
    // The version is safe, whatever becomes of this.
    if let tickets = try? publication.leftovers(in: access.read().notes, at: SystemClock.milliseconds())
      .map(access.submit), let last = tickets.last
    {
      _ = try? access.client().call(NodeMethod.outcome.rawValue, last)
    }
    return outcome
  }

  /// - Returns: nil while the node has not seen the version signed.
  private func hold(_ request: [UInt8]) throws -> HoldReply? {
    do {
      return HoldReply(try JSON(parsing: access.client().call(NodeMethod.holdVersion.rawValue, request)))
    } catch let refusal as NodeClient.Refusal where refusal.code == .notYet { return nil }
  }

  /// Waits as long as something moves.
  private func awaitCopies(_ publication: inout Publication) throws {
    let client = try access.client()
    let outcome = publication.isNew ? "the version is on no branch, and will not take effect" : "nothing has changed"
    // Often enough to show progress, and to end in time.
    let patience = min(500, client.timeoutMilliseconds / 4)
    var (last, time, connection, refusals) = (HoldReply?.none, TransportLoop.now, client.connectionCount, 0)
    while true {
      let asked = TransportLoop.now
      var reply: HoldReply?
      do {
        switch publication.step {
        case .read, .move, .done: return
        case .put(let operation, _):
          _ = try access.submit(operation)
          publication.stored()
          connection = client.connectionCount
          continue
        case .hold(let id): reply = try hold(HoldReply.request(id, waiting: patience))
        }
      } catch let refusal as NodeClient.Refusal where refusal.code == .catchingUp {
      } catch let silence as NodeClient.NoAnswer {
        var error = silence.toolError
        error.message += "; " + outcome
        throw error
      }
      try onWait((reply?.moved ?? 0) - min(reply?.moved ?? 0, last?.moved ?? 0))
      if connection != client.connectionCount { publication.changedNode() }
      if let reply, reply.isEnough { return publication.heard(reply) }
      if reply != last { time = TransportLoop.now }
      last = reply
      if let obstacle = reply?.obstacle, refusals + 1 < client.servers.count {
        Messages.warning("\(client.place) cannot keep it: \(obstacle)")
        refusals += 1
        client.moveOn()
        continue
      }
      guard reply?.obstacle == nil, TransportLoop.now < time + client.timeoutMilliseconds else {
        throw shortage(reply, outcome, at: client.place)
      }
      NodeClient.pause(since: asked)
    }
  }

  private func shortage(_ reply: HoldReply?, _ outcome: String, at place: String) -> ToolError {
    let again = "the same command goes on with what the nodes have"
    guard let reply else {
      return ToolError(
        .temporary, "\(name) waits for a majority of the indexers to sign: \(outcome)", hints: access.waits() + [again])
    }
    let causes =
      reply.obstacle.map { ["\(place) cannot keep it: \($0)"] }
      ?? ["a member keeps a copy if it runs with --drives and has room; its `registry-admin status` says more"]
    return ToolError(
      .temporary,
      "\(name) has \(reply.holders.count) of \(counted(reply.needed, "copy", "copies")), and waits for "
        + "\(reply.lacking.joined(separator: ", ")): \(outcome)", hints: causes + [again])
  }
}
