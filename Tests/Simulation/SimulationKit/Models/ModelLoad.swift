import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import TestSupport

/// Simulates the people who publish versions of models, delete them and rename the models, and the decay of copies.
final class ModelLoad {
  /// The two names between which each model is renamed.
  static let names = [["lab/a", "lab/a2"], ["lab/b", "lab/b2"]]

  private unowned let world: World
  private var generator: SeededGenerator
  private var endTime: UInt64 = 0
  /// The first two work on the same model.
  private var publishers: [Publisher] = []
  /// The node that keeps only a few versions, if the world has one.
  private let smallNode: Int?

  init(_ world: World) {
    self.world = world
    generator = SeededGenerator(seed: ~world.settings.seed)
    let count = world.settings.nodeCount
    smallNode = count > 2 && Bool.random(using: &generator) ? Int.random(in: 0..<count, using: &generator) : nil
    publishers = [0, 0, 1].enumerated().map { number, model in
      Publisher("p\(number)", Self.names[model], world, SeededGenerator(seed: generator.next()))
    }
  }

  /// How many bytes of files a node keeps; nil for all.
  func limit(of node: SimulatedNode) -> UInt64? { node.index == smallNode ? 4_000 : nil }

  var isIdle: Bool { publishers.allSatisfy { $0.publication == nil } }

  /// The drives on an older disk may be shorter than at the peers, so the publishers begin new ones there.
  func forgetDrives(of node: SimulatedNode) { for publisher in publishers { publisher.drives[node.index] = nil } }

  func synced(_ node: SimulatedNode) { for publisher in publishers { publisher.publication?.synced(node) } }

  func begin(until end: UInt64) {
    endTime = end
    next()
  }

  private func next() {
    // A short run has some versions, too.
    let longest = UInt64(min(max(world.settings.minutes * 20, 8), 40)) * 1_000_000
    world.scheduler.after(UInt64.random(in: 0..<longest, using: &generator)) { [self] in
      guard world.scheduler.now < endTime else { return }
      if let node = someNode() { act(at: node) }
      next()
    }
  }

  private func someNode() -> SimulatedNode? { world.trusted.filter(\.isRunning).randomElement(using: &generator) }

  private func act(at node: SimulatedNode) {
    switch Int.random(in: 0..<20, using: &generator) {
    case 0..<9: publishers.randomElement(using: &generator)?.publish(at: node)
    case 9..<12: for publisher in publishers.prefix(2) { publisher.publish(at: someNode() ?? node) }
    case 12..<17: change(at: node, deletion)
    case 17: change(at: node, renaming)
    default: if world.settings.faults.contains(.rot) { rot(at: node) }
    }
  }

  // MARK: Deleting and renaming

  private func change(at node: SimulatedNode, _ choose: @escaping (VersionTable) throws -> ModelOperation?) {
    node.post("is asked to change a model") { [self] process in
      guard let operation = try? process.models(choose), case .success = process.submit(operation) else { return }
      world.note("\(node.name) stores \(operation.kind.name)")
    }
  }

  private func deletion(_ notes: VersionTable) throws -> ModelOperation? {
    let versions = try Self.names.joined().flatMap { name in
      let main = try notes.ref(name, ModelOperation.main)?.id
      return try notes.standings(of: name).filter { $0.id != main }.map { (name, $0.id) }
    }
    return versions.randomElement(using: &generator).map { .deleteVersion(name: $0, $1) }
  }

  private func renaming(_ notes: VersionTable) throws -> ModelOperation? {
    guard let pair = Self.names.randomElement(using: &generator) else { return nil }
    let from = try notes.has(pair[0]) ? 0 : 1
    return .renameModel(name: pair[from], newName: pair[1 - from])
  }

  // MARK: Decay

  /// Damages or clears one block of a version that another trusted node has as well.
  private func rot(at node: SimulatedNode) {
    guard let state = world.versions.acknowledged.randomElement(using: &generator)?.state,
      state.isStored(on: node), world.trusted.contains(where: { $0 !== node && state.isStored(on: $0) }),
      let block = state.contents.randomElement(using: &generator)
    else { return }
    let isCleared = Bool.random(using: &generator)
    node.post("\(isCleared ? "loses" : "damages") block \(block.index) of \(block.log.short)") { [self] process in
      guard block.isStored(on: node), !node.disk.isFull else { return }
      world.versions.rotted(node, drive: state.version.drive)
      world.faults.count("rot")
      guard isCleared else { return try node.disk.damage(block.index, of: block.log) }
      try process.store.get(key: block.log).clear(block.index..<block.index + 1)
      process.driver.committed(at: process.now)
    }
  }
}
