import Autobase
import CompactEncoding
import Corestore
import Hypercore
import JSON
import Registry
import RegistryClient
import RegistryNode

/// One run of `hc-drive publish` on the machine of a node: it carries out the steps of a ``Publication``, and tells the
/// checker what it is promised. It ends with the node's process, or after a minute.
final class PublisherRun {
  private enum Holding {
    case none, asked
    case answered(Result<[UInt8], RegistryFailure>)
  }

  private static let patience: UInt64 = 60_000_000
  private static let pause: UInt64 = 250_000

  private unowned let world: World
  private unowned let publisher: Publisher
  private let node: SimulatedNode
  private let incarnation: Int
  private let startTime: UInt64
  private var publication: Publication?
  private var holding = Holding.none
  /// The move whose signatures it waits for.
  private var signing: (ticket: [UInt8], state: CallState)?
  private var state: DriveState?
  private var isAsking = false
  /// The fewest indexers that the node has known meanwhile.
  private var indexerCount = Int.max
  /// Since when the files are durable on each disk, by the index of its node.
  private var durableTimes: [Int: UInt64] = [:]

  init(_ publisher: Publisher, at node: SimulatedNode, _ world: World) {
    (self.publisher, self.node, self.world) = (publisher, node, world)
    (incarnation, startTime) = (node.incarnation, world.scheduler.now)
  }

  private var isUnderWay: Bool { publisher.publication === self }

  /// All commits of a disk have become durable.
  func synced(_ other: SimulatedNode) {
    guard durableTimes[other.index] == nil, state?.isStored(on: other) == true else { return }
    durableTimes[other.index] = other.disk.time
  }

  func proceed() {
    guard isUnderWay else { return }
    guard node.incarnation == incarnation, world.scheduler.now < startTime + Self.patience else {
      return end("gives up")
    }
    if !exchange(&isAsking, with: true) {
      node.post("is asked by \(publisher.name)", isRoutine: true) { [self] process in
        isAsking = false
        guard isUnderWay else { return }
        do { try step(process) } catch let error where !(error is Violation) { end("fails: \(error)") }
      }
    }
    world.scheduler.after(Self.pause) { [self] in proceed() }
  }

  private func end(_ text: String) {
    world.note("\(publisher.name) at \(node.name) \(text)")
    publisher.publication = nil
  }

  private func step(_ process: NodeProcess) throws {
    indexerCount = min(indexerCount, process.node.base.info.indexers.count)
    var publication = try publication ?? begin(process)
    defer { self.publication = publication }
    // A store in memory has no lock that keeps the node from deleting new blocks, so the version follows them at once.
    while try advance(&publication, process) {}
  }

  private func begin(_ process: NodeProcess) throws -> Publication {
    state = try publisher.write(in: process)
    var options = Publication.Options()
    options.author = publisher.name
    let names = publisher.modelNames
    return Publication(try process.models { try names.first(where: $0.has) } ?? names[0], options)
  }

  /// - Returns: whether the next step can follow at once.
  private func advance(_ publication: inout Publication, _ process: NodeProcess) throws -> Bool {
    guard let state else { return false }
    switch publication.step {
    case .read:
      try publication.read(signedNotes(process), at: process.now, holders: { try holders(process) }) { _ in
        state.version
      }
    case .put(let operation, let id):
      world.versions.add(id, state, at: node)
      _ = try process.submit(operation).get()
      world.note(
        "\(publisher.name) at \(node.name) puts \(publication.name)@\(id.short) of \(state.version.drive.short)")
      publication.stored()
    case .hold(let id):
      hold(id, process)
      guard case .answered(let result) = holding else { return false }
      holding = .none
      let bytes: [UInt8]
      do { bytes = try result.get() } catch { return try waits(after: error) }
      let reply = HoldReply(try JSON(parsing: bytes))
      if reply.isEnough, publication.isNew {
        try world.versions.secured(id, at: startTime, on: durableHolders, indexerCount: indexerCount)
      }
      publication.heard(reply)
      return reply.isEnough
    case .move(let operation, _):
      do throws(RegistryFailure) {
        let (ticket, state) =
          if let signing { signing } else { (try process.submit(operation).get(), CallState()) }
        signing = (ticket, state)
        var call = RegistryService.Call(caller: Fixed32(), method: NodeMethod.outcome.rawValue, value: ticket)
        call.state = state
        _ = try process.service.respond(to: [call])[0].get()
        publication.moved(hasHeld: true)
      } catch {
        guard FailureCode(error.code) == .conditionFailed else { return try waits(after: error) }
        signing = nil
        publication.moved(hasHeld: false)
        return false
      }
    case .done(let (id, _, isNew)):
      if isNew { try world.versions.acknowledge(id, on: durableHolders, indexerCount: indexerCount) }
      end("has published \(publication.name)@\(id.short)")
      for deletion in (try? publication.leftovers(in: signedNotes(process), at: process.now)) ?? [] {
        _ = process.submit(deletion)
      }
      return false
    }
    return true
  }

  /// Lets the node hold the call. A reply that comes later is read in the next step, as from a socket.
  private func hold(_ id: VersionID, _ process: NodeProcess) {
    guard case .none = holding else { return }
    holding = .asked
    let result = process.driver.copies?.answer(
      .holdVersion, HoldReply.request(id, waiting: 500), from: Fixed32(), isOfStore: true, at: process.now
    ) { [self] in holding = .answered($0) }
    if let result { holding = .answered(result) }
  }

  /// Throws unless the call is to be repeated.
  private func waits(after failure: RegistryFailure) throws -> Bool {
    let action = RetryPolicy.action(
      after: .answer(FailureCode(failure.code)), .always, millisecondsLeft: .max, waits: true)
    guard action == .retry else { throw failure }
    return false
  }

  private var durableHolders: [SimulatedNode] {
    world.nodes.filter { durableTimes[$0.index] ?? .max <= world.scheduler.now && state?.isStored(on: $0) == true }
  }

  private func signedNotes(_ process: NodeProcess) throws -> VersionTable {
    let view = try process.node.base.reading { try process.node.base.view(RegistryView.name) }
    let log: any ReadableLog = try view.signedLength == 0 ? MemoryLog() : process.store.get(key: view.key)
    let entries = RegistryView(log)
    return VersionTable((try entries.at(min(view.signedLength, log.length)) ?? entries).records.bee)
  }

  private func holders(_ process: NodeProcess) throws -> ReplicaHolders {
    let members = try process.node.base.members().filter { !$0.member.isRemoved }.map(\.key)
    return ReplicaHolders([], members: members, indexerCount: process.node.base.info.indexers.count)
  }
}
