import Autobase
import CompactEncoding
import JSON
import Registry
import RegistryNode

/// One run of `hc-drive publish` on the machine of a node: it puts a version, waits for a majority of copies, moves
/// `main`, and waits for the signatures. It ends with the node's process, or after a minute.
final class Publication {
  private enum Phase {
    case writing, putting
    case holding(VersionID, parent: VersionID?)
    case signing(VersionID, ticket: [UInt8], CallProgress)
  }

  private static let patience: UInt64 = 60_000_000
  private static let pause: UInt64 = 250_000

  private unowned let world: World
  private unowned let publisher: Publisher
  private let node: SimulatedNode
  private let incarnation: Int
  private let startTime: UInt64
  private var phase = Phase.writing
  private var model = ""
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
    switch phase {
    case .writing:
      // A store in memory has no lock that keeps the node from deleting new blocks, so the version follows at once.
      state = try publisher.write(in: process)
      try put(process)
    case .putting: try put(process)
    case .holding(let id, let parent):
      guard try hasCopies(id, process) else { return }
      try world.versions.secured(id, at: startTime, on: durableHolders, indexerCount: indexerCount)
      let move = ModelOperation.Move(ModelOperation.main, from: parent, to: id)
      guard let ticket = try reply(process.submit(.moveRefs(name: model, [move]))) else { return }
      phase = .signing(id, ticket: ticket, CallProgress())
    case .signing(let id, let ticket, let progress):
      var call = RegistryService.Call(caller: Fixed32(), method: "outcome", value: ticket)
      call.progress = progress
      guard try reply(process.service.respond(to: [call])[0]) != nil else { return }
      try world.versions.acknowledge(id, on: durableHolders, indexerCount: indexerCount)
      end("has published \(model)@\(id.short)")
      removeUnfinished(process)
    }
  }

  private var durableHolders: [SimulatedNode] {
    world.nodes.filter { durableTimes[$0.index] ?? .max <= world.scheduler.now && state?.isStored(on: $0) == true }
  }

  private func put(_ process: NodeProcess) throws {
    guard let state else { return }
    var version = state.version
    try process.models { notes in
      model = try publisher.modelNames.first(where: notes.has) ?? publisher.modelNames[0]
      version.parent = try notes.ref(model, ModelOperation.main)?.id
    }
    (version.time, version.author) = (process.now, publisher.name)
    let bytes = version.encoded()
    let id = VersionID(of: bytes)
    world.versions.add(id, state, at: node)
    _ = try process.submit(.putVersion(name: model, version: bytes)).get()
    world.note("\(publisher.name) at \(node.name) puts \(model)@\(id.short) of \(version.drive.short)")
    phase = .holding(id, parent: version.parent)
  }

  private func hasCopies(_ id: VersionID, _ process: NodeProcess) throws -> Bool {
    let request = Writer.bytes { $0.buffer(id.bytes) }
    let result = process.driver.copies?.answer(
      .holdVersion, request, from: Fixed32(), isOfStore: true, at: process.now)
    guard let result, let bytes = try reply(result) else { return false }
    let hold = HoldReply(try JSON(parsing: bytes))
    return hold.holders.count >= hold.needed
  }

  /// - Returns: nil when the call is to be repeated, or another publisher was first.
  private func reply(_ result: Result<[UInt8], RegistryFailure>) throws -> [UInt8]? {
    do { return try result.get() } catch {
      if error.code == WriteRefusal.Code.conditionFailed.rawValue {
        phase = .putting
      } else if ![.notYet, .notSigned, .catchingUp].contains(FailureCode(error.code)) {
        throw error
      }
      return nil
    }
  }

  private func removeUnfinished(_ process: NodeProcess) {
    let unfinished = try? process.models { notes in
      try notes.standings(of: model).filter {
        try !$0.standing.isFinished && notes.version(model, $0.id)?.drive == state?.version.drive
      }
    }
    for (id, _) in unfinished ?? [] { _ = process.submit(.deleteVersion(name: model, id)) }
  }
}
