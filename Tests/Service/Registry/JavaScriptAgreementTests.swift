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

  /// The program of `record-extend.js`, which answers what its request says.
  private final class Puppet: OperationPrograms {
    func answer(
      _ request: JSON, by program: Definition.Program, of definition: Definition, get: (JSON?, JSON) throws -> JSON
    ) throws -> JSON {
      let size = Int(request["size"]?.unsigned ?? 0)
      switch program.operation {
      case "pad": return ["changes": [], "reply": .string(String(repeating: "x", count: size))]
      case "fill":
        let zeros = JSON.string(String(repeating: "y", count: 52))
        let changes = (0..<size).flatMap { number -> [JSON] in
          let name = JSON.string("n\(number)")
          let entry: JSON = ["name": name, "driveKey": zeros, "type": "t"]
          let score: JSON = ["name": name, "seat": name, "points": 1]
          return [["put": "entry", "record": entry], ["put": "score", "record": score]]
        }
        return ["changes": .array(changes)]
      default: return request["answer"] ?? .null
      }
    }

    func fingerprint(of program: Definition.Program) -> Fixed32? { Fixed32() }
  }

  @Test(arguments: [
    "04-databases", "07-models", "08-once", "09-trash", "10-edit", "11-extend", "12-redirect", "13-merge",
    "14-settings", "15-drop", "16-resolve",
  ])
  func recordedOperationsGiveTheRecordedViews(_ vector: String) throws {
    let runs = try Vectors.load(vector).list("runs")
    #expect(!runs.isEmpty)
    for run in runs { try replay(run) }
  }

  private func replay(_ run: JSON) throws {
    let (log, seed) = (MemoryLog(), try run.number("seed"))
    let view = DatabaseView(log, initial: .registry)
    var rule = DatabaseRule(programs: Puppet())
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
