import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import Registry
import RegistryNode

/// Reads the versions in a store, since a node counts as their holder until it notices a loss.
struct ReplicaCheck {
  private let store: Corestore
  /// For each log, the damaged blocks in the ranges that were read. Versions share most of their files.
  private var damage: [Fixed32: [Range<UInt64>: [UInt64]]] = [:]

  init(_ store: Corestore) { self.store = store }

  mutating func isSound(_ version: ModelVersion) throws -> Bool {
    guard try version.isStored(in: store) else { return false }
    var isSound = true
    for file in try Drive(key: version.drive, in: store).checkout(version.list.length).files().collect() {
      guard let content = try file.content, case let log = try store.get(key: version.contents.key) else { continue }
      for range in try content.blocks() {
        let bad = try damage[log.key]?[range] ?? range.filter { try log.soundBlock($0) == nil }
        (damage[log.key, default: [:]][range], isSound) = (bad, isSound && bad.isEmpty)
      }
    }
    return isSound
  }

  /// Forgets the damaged blocks, so that they can be copied again.
  func clearDamage() throws {
    for (key, ranges) in damage {
      let log = try store.get(key: key)
      try store.write {
        for index in ranges.values.joined() where try log.has(index) { try log.clear(index..<index + 1) }
      }
    }
  }
}
