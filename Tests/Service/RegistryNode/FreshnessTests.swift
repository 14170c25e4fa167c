import Autobase
import ByteCoding
import Testing

@testable import ModelReplicas
@testable import NodeCore
@testable import RegistryNode

@Suite struct FreshnessTests {
  private let keys = (1...5).map { Fixed32([UInt8](repeating: $0, count: 32)) ?? Fixed32() }
  private var freshness = Freshness()

  /// - Parameter answers: the question and the length, by the position of the writer. The first three are indexers.
  private mutating func hear(_ answers: [Int: (UInt64, UInt64)], signed: UInt64, core: Int = 0, own: Int = 0) -> UInt64
  {
    let told = answers.map {
      (keys[$0], Freshness.Answer(question: $1.0, mark: Checkout(key: keys[core], length: $1.1)))
    }
    freshness.hear(
      Dictionary(uniqueKeysWithValues: told), signed: Checkout(key: keys[own], length: signed),
      voters: Array(keys[..<3]))
    return freshness.confirmed
  }

  @Test mutating func theSignedStateMustReachTheMarksOfAMajority() {
    #expect(hear([0: (1, 10), 3: (1, 10), 4: (1, 10)], signed: 10) == 0, "two of them have no vote")
    #expect(hear([1: (1, 20), 2: (1, 99)], signed: 10) == 0)
    #expect(hear([:], signed: 20) == 1, "the third may never have its view signed")
  }

  @Test mutating func aSteadyLoadStarvesNobody() {
    for step in 1...1_000 as ClosedRange<UInt64> {
      #expect(hear([0: (step, step + 5), 1: (step, step + 5)], signed: step) == max(step, 5) - 5)
    }
  }

  @Test mutating func answersOfAnotherCoreDoNotCount() {
    #expect(hear([0: (1, 10)], signed: 10) == 0)
    #expect(hear([1: (1, 10)], signed: 10, core: 1) == 0)
    #expect(hear([1: (1, 10)], signed: 10, core: 1, own: 1) == 0, "the first answer is about the earlier indexers")
    #expect(hear([0: (2, 10)], signed: 10, core: 1, own: 1) == 1)
  }
}
