import ByteCoding
import Corestore
import HubProtocol
import JSON
package import Registry
import RegistryClient
package import RegistryNode
import Transport

/// Carries out a ``Publication`` with the nodes of a registry.
package struct Publisher {
  /// Called during waits, with the bytes transferred since the last call. Throwing cancels the publication.
  package var onWait: (UInt64) throws -> Void = { _ in }
  /// Called when a node cannot keep the files, before the next one is asked.
  package var onRefusal: (_ place: String, _ obstacle: String) -> Void = { _, _ in }
  private let start: Publication
  private let access: RegistryAccess
  private let isNewEntry: Bool
  /// The state that the caller has already read, and until when the first attempt may use it.
  private let seen: (registry: SignedRegistry, end: UInt64)?
  private var name: String { start.name }

  /// Refuses what can be refused before any file is read.
  ///
  /// - Parameter seen: from ``RegistryAccess/readToChange()``, a moment ago.
  package init(
    _ name: String, _ options: Publication.Options, _ access: RegistryAccess, seen: SignedRegistry? = nil
  ) throws {
    (start, self.access) = (Publication(name, options), access)
    self.seen = seen.flatMap { $0.isBehind ? nil : ($0, TransportLoop.now + 1_000) }
    if let excess = name.isEmpty ? "name is empty" : RegistryMethod.excess("name", name) {
      throw ModelFailure.badName(flaw: excess)
    }
    let registry = try seen ?? access.read()
    // Calls that change nothing show whether the node and enough members keep files, and whether this caller may write.
    let trial = ModelOperation.moveRefs(name: name, [])
    let replies = Result { try access.client() }.map {
      (hold: $0.begin(NodeMethod.holdVersion.rawValue, [0]), write: $0.begin(ModelOperation.method, trial.encoded()))
    }
    if try registry.split(name).revision != nil || name.hasPrefix("model:") && !registry.has(name) {
      throw ModelFailure.nameOfVersion(name)
    }
    _ = try start.head(in: registry.notes)
    isNewEntry = try registry.entries.get(name) == nil
    if options.upstreamNames != nil, try !registry.mayMirror(name) { throw Publication.Failure.noMirror(name) }
    _ = try holding(replies.get().hold)
    do { _ = try replies.get().write() } catch let refusal as NodeClient.Refusal where refusal.code == .memberInDoubt {
      _ = try access.submit(trial)
    }
  }

  /// Throws the node's refusal if too few members keep files, for a caller that must know long before it publishes.
  package static func checkReplicas(_ access: RegistryAccess) throws {
    do { _ = try access.client().call(NodeMethod.holdVersion.rawValue, [0]) } catch {
      if (error as? NodeClient.Refusal)?.code == .tooFewReplicas { throw error }
    }
  }

  /// - Parameter make: gives the new version for its parent. The drive must have its files when it returns.
  package func run(_ make: (Publication.Named?, SignedRegistry) throws -> ModelVersion) throws -> Publication.Outcome {
    var publication = start
    let first = seen.flatMap { TransportLoop.now < $0.end ? $0.registry : nil }
    let outcome: Publication.Outcome = try access.retrying(from: first) { registry in
      try publication.read(registry.notes, at: SystemClock.milliseconds(), holders: access.holders) {
        try make($0, registry)
      }
      try awaitCopies(&publication)
      if case .move(let operation, let id) = publication.step {
        publication.moved(hasHeld: try access.carryOut(operation, "\(name)@\(id.short)"))
      }
      return if case .done(let outcome) = publication.step { outcome } else { nil }
    }
    // The version is published, so failures of this cleanup are ignored.
    if let tickets = try? publication.leftovers(in: access.read().notes, at: SystemClock.milliseconds())
      .map(access.submit), let last = tickets.last
    {
      _ = try? access.client().call(NodeMethod.outcome.rawValue, last)
    }
    if start.options.upstreamNames != nil { try? dropReplaced() }
    if isNewEntry, HubName.isDataSet(name) { try? markDataSet() }
    return outcome
  }

  /// Prunes a mirror's unreferenced versions. A version that replaces another has all its files.
  private func dropReplaced() throws {
    let notes = try access.read().notes
    let named = Set(try notes.refs(of: name).map(\.id))
    _ = try access.prune(
      name, notes.standings(of: name).filter { $0.standing.isFinished && !named.contains($0.id) }.map(\.id),
      usesTrash: false)
  }

  /// Sets the entry's type to `dataset`, since publishing always creates it as `model`.
  private func markDataSet() throws {
    guard let entry = try access.read().entries.get(name), entry.type == "model" else { return }
    var marked = entry
    marked.type = "dataset"
    let change = Change(.put, .entries, marked.value, if: .unchanged(entry.value))
    _ = try access.client().call(DatabaseMethod.write.name, (["changes": [change.json()]] as JSON).utf8())
  }

  /// - Returns: nil while the node has not seen the version signed.
  private func holding(_ reply: () throws -> [UInt8]) throws -> HoldReply? {
    do {
      return HoldReply(try JSON(parsing: reply()))
    } catch let refusal as NodeClient.Refusal where refusal.code == .notYet { return nil }
  }

  /// Stores the version and waits for enough replicas. The timeout restarts whenever there is progress.
  private func awaitCopies(_ publication: inout Publication) throws {
    let client = try access.client()
    let isNew = publication.isNew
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
        case .hold(let id):
          reply = try holding(client.begin(NodeMethod.holdVersion.rawValue, HoldReply.request(id, waiting: patience)))
        }
      } catch let refusal as NodeClient.Refusal where refusal.allowsRetry(until: .max) {
      } catch let silence as NodeClient.NoAnswer {
        throw ModelFailure.stalled(name, .silence(silence), isNew: isNew)
      }
      try onWait((reply?.moved ?? 0) - min(reply?.moved ?? 0, last?.moved ?? 0))
      if connection != client.connectionCount { publication.restartAfterFailover() }
      if let reply, reply.isEnough { return publication.heard(reply) }
      if reply != last { time = TransportLoop.now }
      last = reply
      if let obstacle = reply?.obstacle, refusals + 1 < client.servers.count {
        onRefusal(client.place, obstacle)
        refusals += 1
        client.failOver()
        continue
      }
      guard reply?.obstacle == nil, TransportLoop.now < time + client.timeoutMilliseconds else {
        throw ModelFailure.stalled(
          name, reply.map { .copies($0, place: client.place) } ?? .signatures(waits: access.waits()), isNew: isNew)
      }
      NodeClient.pause(since: asked)
    }
  }
}

extension Publication {
  /// Refuses too many files before any of them is read.
  ///
  /// - Parameter byteCounts: the length of each file's path, without a leading slash.
  package static func checkSize(ofPaths byteCounts: [Int]) throws {
    try checkSize(byteCounts.reduce(0) { $0 + $1 + 35 }, fileCount: byteCounts.count)
  }
}
