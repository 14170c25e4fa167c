import CompactEncoding
import HypercoreCrypto
import Registry
import RegistryNode
import TestSupport

/// Simulates callers, which put entries at random nodes.
final class Load {
  private unowned let world: World
  private var generator: SeededGenerator
  private var endTime: UInt64 = 0
  private var count = 0
  /// The entries that a node acknowledged after they were durable: the name, the node, and the key of its log.
  private(set) var acknowledged: [(name: String, node: Int, log: Fixed32)] = []
  private(set) var refusedCount = 0
  /// The average time between two calls in microseconds.
  var interval: UInt64 = 1_000_000

  init(_ world: World, _ generator: SeededGenerator) {
    self.world = world
    self.generator = generator
  }

  func begin(until end: UInt64) {
    endTime = end
    next()
  }

  func end() { endTime = world.scheduler.now }

  private func next() {
    // From time to time, several calls come at once.
    let pause = UInt64.random(in: 0..<2 * interval, using: &generator)
    world.scheduler.after(pause) { [self] in
      guard world.scheduler.now < endTime else { return }
      let running = world.running.filter { !$0.isRewound }
      if let node = running.randomElement(using: &generator) {
        for _ in 0..<(UInt64.random(in: 0..<10, using: &generator) == 0 ? 5 : 1) { put(at: node) }
      }
      next()
    }
  }

  private func put(at node: SimulatedNode) {
    count += 1
    let name = "e\(count)"
    let entry = Entry(name: name, driveKey: Blake2b.hash(Array(name.utf8)), type: "model", description: nil)
    call("put-entry", entry.encoded(), name, at: node) { [self] in
      if let log = node.localKey, node.disk.syncsCommits { acknowledged.append((name, node.index, log)) }
    }
  }

  /// Puts an entry at a node, even one that gets no other calls.
  func write(at node: SimulatedNode) { put(at: node) }

  func addWriter(_ key: Fixed32, at node: SimulatedNode) {
    call("add-writer", WriterKey(key).encoded(), "add \(key.short)", at: node) {}
  }

  func removeWriter(_ key: Fixed32, at node: SimulatedNode, done: @escaping () -> Void = {}) {
    call("remove-writer", WriterKey(key).encoded(), "remove \(key.short)", at: node, done: done)
  }

  private func call(
    _ method: String, _ value: [UInt8], _ what: String, at node: SimulatedNode, done: @escaping () -> Void
  ) {
    node.post("is asked for \(what)") { process in
      process.call(.init(caller: Fixed32(), method: method, value: value)) { [self] length in
        guard let length else {
          refusedCount += 1
          return world.note("\(node.name) refuses \(what)")
        }
        world.note("\(node.name) acknowledges \(what) at \(length)")
        world.checker.acknowledged(length, by: node)
        done()
      }
    }
  }
}

extension Fixed32 {
  /// The beginning of a key, for the trace.
  var short: String { String(description.prefix(8)) }
}
