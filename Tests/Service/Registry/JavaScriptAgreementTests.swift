import CompactEncoding
import Hypercore
import JSON
import Registry
import TestSupport
import Testing

/// Our rule and the JavaScript handler compute the same view, byte for byte.
@Suite struct JavaScriptAgreementTests {
  /// The members of the base do not show in the view.
  private struct Host: RegistryHost {
    func addIndexer(_ key: Fixed32) {}
    func addPlainWriter(_ key: Fixed32) {}
    func removeWriter(_ key: Fixed32) {}
    func isRemovable(_ key: Fixed32) -> Bool { true }
  }

  @Test(arguments: ["04-databases", "07-models", "08-once", "09-trash", "10-edit"])
  func recordedOperationsGiveTheRecordedViews(_ vector: String) throws {
    let runs = try Vectors.load(vector).list("runs")
    #expect(!runs.isEmpty)
    for run in runs { try replay(run) }
  }

  private func replay(_ run: JSON) throws {
    let (log, seed) = (MemoryLog(), try run.number("seed"))
    let view = DatabaseView(log, initial: .registry)
    var rule = DatabaseRule()
    rule.generationLength = run["generationLength"]?.unsigned ?? rule.generationLength
    var hashed = MerkleBatch(MerkleTree())
    for (position, item) in try run.list("steps").enumerated() {
      let step = try #require(item.array)
      let byte = try UInt8(step.count > 3 ? step[3].number() : 0)
      let writer = try #require(Fixed32([UInt8](repeating: byte, count: 32)))
      let origin = DatabaseRule.Origin(Ticket(writer: writer, length: UInt64(position + 1)), isFirst: position == 0)
      let outcome = try rule.apply(step[0].hex(), from: origin, to: view, host: Host())
      for index in hashed.tree.length..<log.length { hashed.append(try log.block(at: index)) }
      guard try log.length == step[1].number(), try hashed.tree.hash.bytes.starts(with: step[2].hex()) else {
        let last = Hex.encode(log.blocks.last ?? [])
        Issue.record("seed \(seed), step \(position + 1): \(outcome), \(log.length) of \(step[1]) blocks, last \(last)")
        return
      }
    }
    #expect(try hashed.tree.hash == run.fixed32("treeHash"), "seed \(seed)")
  }
}
