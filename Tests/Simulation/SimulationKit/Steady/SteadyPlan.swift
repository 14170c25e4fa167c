import TestSupport

/// What a world with a steady load is like, drawn from its seed.
struct SteadyPlan: CustomStringConvertible {
  /// What goes wrong during the middle third of the load.
  enum Trouble: CaseIterable {
    case none
    /// An indexer loses power.
    case outage
    /// One member has another program.
    case oddMember
    /// Each member has another one.
    case noMajority
  }

  let trouble: Trouble
  let indexerCount: Int
  let plainCount: Int
  /// The longest round trip, in milliseconds.
  let trip: UInt64
  /// Whether each link has its own length, up to that.
  let isUnequal: Bool
  /// Writes a second at each node that takes any.
  let rate: UInt64
  let isEvenlySpaced: Bool
  let isOneWriting: Bool
  /// An indexer that takes no turns, as one in JavaScript, and votes so often in a round trip whether that helps or not.
  private(set) var nonParticipant: (index: Int, votes: UInt64)?
  /// An indexer whose round trips take so many milliseconds longer during the trouble.
  private(set) var slow: (index: Int, trip: UInt64)?

  init(seed: UInt64, _ generator: inout SeededGenerator) {
    func pick<T>(_ values: T...) -> T { values[Int.random(in: values.indices, using: &generator)] }
    trouble = Trouble.allCases[Int(seed % 4)]
    (indexerCount, plainCount) = (pick(3, 3, 5), pick(0, 0, 1, 2))
    (trip, isUnequal) = (pick(10, 50, 100, 300), pick(false, true))
    (isEvenlySpaced, isOneWriting) = (pick(false, true), pick(false, false, false, true))
    // What counts is the number of writes in one trip. Simulated steps take no time, so no node falls behind and takes
    // several at once: each is applied again for nearly each other one.
    rate = min(pick(1, 3, 5) * 1_000 / trip, indexerCount + plainCount > 3 && !isOneWriting ? 30 : 100)
    if seed / 4 % 3 == 0 { nonParticipant = (Int.random(in: 0..<indexerCount, using: &generator), pick(0, 1, 2)) }
    // The others must be a majority. The first indexer is chosen most often, since it leads the turns.
    if seed / 4 % 3 == 2, trouble == .none || trouble == .outage && indexerCount == 5 {
      slow = (pick(0, 0, 1, 2), pick(700, 1_200, 2_000, 4_000))
    }
  }

  var description: String {
    "\(indexerCount)+\(plainCount) nodes, \(isUnequal ? "up to " : "")\(trip) ms, \(rate)/s "
      + "\(isEvenlySpaced ? "evenly" : "at random") at \(isOneWriting ? "one" : "each"), trouble \(trouble)"
      + (nonParticipant.map { ", n\($0.index) takes no turns and votes \($0.votes) times a trip" } ?? "")
      + (slow.map { ", n\($0.index) is \($0.trip) ms slower" } ?? "")
  }
}
