import CompactEncoding
import TestSupport
import Testing

@testable import Autobase
@testable import AutobaseOrder

@Suite struct AppliedTipTests {
  /// A signature that is told at a later length could take one node further than the logs ever take the others.
  @Test(arguments: 1...50 as ClosedRange<UInt64>)
  func viewChangeIsTheFirstStateWithTheseViews(seed: UInt64) {
    var generator = SeededGenerator(seed: seed)
    var (tip, lengths, known) = (AppliedTip(), [0 as UInt64], 0)
    for number in 1...1_000 as ClosedRange<UInt64> {
      let kind = Int.random(in: 0..<10, using: &generator)
      let length = lengths[lengths.count - 1] + (kind < 5 ? 0 : UInt64.random(in: 0...1, using: &generator))
      lengths.append(length)
      tip.append(
        LinearizerUpdate(key: Fixed32(), length: number, batch: 1, systemLength: number, indexers: false),
        kind < 5 ? .none : kind < 9 ? .blocks(lengths: [length]) : .other)
      guard Int.random(in: 0..<4, using: &generator) == 0 else { continue }
      tip.index(Int.random(in: 0...tip.count, using: &generator)) { at in
        var info = SystemInfo()
        info.views = lengths[Int(at)] == 0 ? [] : [Checkout(key: Fixed32(), length: lengths[Int(at)])]
        return info
      }
      guard tip.endsWithViewChange else { continue }
      known += 1
      #expect(Int(tip.indexedLength) == lengths.firstIndex(of: lengths[Int(tip.indexedLength)]), "seed \(seed)")
    }
    #expect(known > 0, "seed \(seed)")
  }

  /// After any changes, the stored records equal the tip, and only changed records were written.
  @Test(arguments: 1...50 as ClosedRange<UInt64>)
  func storedTipMatchesMemory(seed: UInt64) throws {
    var generator = SeededGenerator(seed: seed)
    var tip = AppliedTip()
    var table: [[UInt8]: [UInt8]] = [:]
    var model: [LinearizerUpdate] = []
    var number: UInt64 = 0
    for _ in 0..<200 {
      var touched = 0
      for _ in 0..<Int.random(in: 0...3, using: &generator) {
        switch Int.random(in: 0..<20, using: &generator) {
        case 0..<12:
          number += 1
          let record = LinearizerUpdate(key: Fixed32(), length: number, batch: 1, systemLength: number, indexers: false)
          tip.append(record)
          model.append(record)
          touched += 1
        case 12..<15:
          tip.undo(1)
          touched += model.popLast() == nil ? 0 : 1
        case 15..<19:
          let count = Int.random(in: 0...min(model.count, 5), using: &generator)
          tip.index(count) { _ in SystemInfo() }
          model.removeFirst(count)
          touched += count
        default:
          touched += model.count
          tip.reset()
          model.removeAll()
        }
      }
      var writes = 0
      tip.store { key, value in
        table[key] = value
        writes += 1
      }
      #expect(writes <= 2 * touched, "seed \(seed)")
      #expect(Array(tip.all) == model && tip.count == model.count && tip.last == model.last, "seed \(seed)")
      let entries = table.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { (key: $0.key, value: $0.value) }
      #expect(try Array(AppliedTip(entries).all) == model, "seed \(seed)")
    }
  }

  /// The numbers of the records are those that the reference gives them.
  @Test func emptyTipRestartsTheNumbering() throws {
    var tip = AppliedTip()
    var keys: Set<[UInt8]> = []
    func add(_ lengths: ClosedRange<UInt64>) {
      for length in lengths {
        tip.append(LinearizerUpdate(key: Fixed32(), length: length, batch: 1, systemLength: length, indexers: false))
      }
      tip.store { key, value in if value == nil { keys.remove(key) } else { keys.insert(key) } }
    }
    add(1...3)
    tip.index(2) { _ in SystemInfo() }
    add(4...4)
    #expect(keys == Set([2, 3].map { LinearizerUpdate.recordKey(sequence: $0) }))
    tip.index(2) { _ in SystemInfo() }
    add(5...5)
    #expect(keys == [LinearizerUpdate.recordKey(sequence: 0)])
  }
}
