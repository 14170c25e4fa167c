import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import RegistryNode
import TestSupport

/// Somebody who publishes one model now and then, each time from the store of some node.
final class Publisher {
  let name: String
  /// The names that the model can have.
  let modelNames: [String]
  /// The one that is under way.
  var publication: PublisherRun?

  private unowned let world: World
  private var generator: SeededGenerator
  /// By the index of the node.
  var drives: [Int: Fixed32] = [:]
  /// The seed of each file's content. Small ones occur at all publishers.
  private var files: [UInt64] = [0, 1, 2]

  init(_ name: String, _ modelNames: [String], _ world: World, _ generator: SeededGenerator) {
    (self.name, self.modelNames, self.world, self.generator) = (name, modelNames, world, generator)
  }

  func publish(at node: SimulatedNode) {
    guard publication == nil else { return }
    let changed = Int.random(in: files.indices, using: &generator)
    for position in files.indices where position == changed || Int.random(in: 0..<4, using: &generator) == 0 {
      files[position] = Bool.random(using: &generator) ? UInt64.random(in: 0..<6, using: &generator) : generator.next()
    }
    publication = PublisherRun(self, at: node, world)
    publication?.proceed()
  }

  /// Brings the files into the drive. Those that it has already stay where they are.
  func write(in process: NodeProcess) throws -> DriveState {
    let drive = try open(in: process.store, of: process.owner)
    try drive.batch { batch in
      for (position, seed) in files.enumerated() {
        let (path, blocks) = (try DrivePath("/f\(position)"), Self.blocks(seed))
        if (try? batch.file(path)?.content?.bytes()) == Array(blocks.joined()) { continue }
        try batch.put(path) { writer in for block in blocks { try writer.write(block: block) } }
      }
    }
    return try DriveState(drive)
  }

  private func open(in store: Corestore, of node: SimulatedNode) throws -> Drive {
    if let key = drives[node.index], try store.has(key: key), case let drive = try Drive(key: key, in: store),
      drive.isWritable
    {
      return drive
    }
    let drive = try Drive(key: store.get(keyPair: KeyPair(using: &generator)).key, in: store)
    try KeptDrives.dedicate(drive)
    drives[node.index] = drive.key
    return drive
  }

  /// The file of the seed 5 is empty.
  private static func blocks(_ seed: UInt64) -> [[UInt8]] {
    var generator = SeededGenerator(seed: seed)
    let count = seed == 5 ? 0 : Int.random(in: 1...4, using: &generator)
    return (0..<count).map { _ in generator.bytes(200) }
  }
}
