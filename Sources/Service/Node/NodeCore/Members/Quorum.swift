package import ByteCoding

/// The indexers that decide at one stage of a change of the indexers.
package struct Quorum: Sendable {
  package enum Phase: String, Sendable {
    case before, during, after
  }

  package let phase: Phase
  package let indexers: [Fixed32]
  /// The indexers that can be counted on to vote.
  package let up: [Fixed32]

  package init(_ phase: Phase, _ indexers: [Fixed32], isUp: (Fixed32) -> Bool) {
    self.phase = phase
    self.indexers = indexers
    up = indexers.filter(isUp)
  }

  /// The number of votes that are a majority.
  package var needed: Int { indexers.count / 2 + 1 }
  package var isReached: Bool { up.count >= needed }
  package var down: [Fixed32] { indexers.filter { !up.contains($0) } }
}
