import ByteCoding

/// The system cores that other members use and this base does not, and when to compare each with the base's own.
///
/// Most differences are short: a member that has not seen the newest votes follows soon. So the base examines a
/// core only after members have stayed on it for a while, and less and less often if there is no reason to move
/// there.
struct Whereabouts {
  /// What this base lacks to order the nodes that name a core.
  enum Gap: Comparable {
    /// Nothing: they are ordered.
    case none
    /// They are stored, but refer to nodes of other logs that are not.
    case reference
    /// Nodes before them in the same log are not stored.
    case nodes
  }

  /// A system core that other members use.
  struct Other {
    let key: Fixed32
    /// When to examine it next, or, while it is being examined, when to give up.
    fileprivate(set) var deadline: UInt64
    fileprivate var pause = Whereabouts.pauseMilliseconds
    /// The blocks missing for the comparison; nil while no comparison is running.
    fileprivate(set) var needs: NeededBlocks?
    /// The smallest gap before nodes that name the core.
    fileprivate(set) var gap = Gap.none
    /// The signed length at which the core is compared; 0 until it is known. It stays fixed, since otherwise every
    /// new signature would require fetching more blocks.
    fileprivate var length: UInt64 = 0
  }

  private(set) var others: [Other] = []
  /// The newest nodes of members, if they are not stored, so that the base does not know which core they name.
  private(set) var unread = NeededBlocks()
  /// The cores that the base has left.
  var left = LeftCores()
  /// When the members' system cores were last determined, and the base's change count at that time.
  private var asked: (time: UInt64, changeCount: UInt64)?

  /// How long members must stay on another core before it is examined, and the first interval between two comparisons.
  static let pauseMilliseconds: UInt64 = 5_000
  /// Longest interval between two comparisons with the same core.
  static let longestPauseMilliseconds: UInt64 = 120_000
  /// How long to wait for missing blocks when none arrive.
  static let timeoutMilliseconds: UInt64 = 5_000

  /// When there is something to do even if nothing happens.
  func deadline(_ changeCount: UInt64) -> UInt64? {
    let next = asked.flatMap { hasNews($0, changeCount) ? $0.time + Self.pauseMilliseconds : nil }
    return (others.map(\.deadline) + [next].compactMap(\.self)).min()
  }

  /// Whether to determine the members' system cores again.
  func isStale(_ changeCount: UInt64, now: UInt64) -> Bool {
    guard let asked else { return true }
    // Longer heads of logs change nothing here as long as their blocks are missing.
    return now >= asked.time + (hasNews(asked, changeCount) ? Self.pauseMilliseconds : Self.longestPauseMilliseconds)
  }

  private func hasNews(_ asked: (time: UInt64, changeCount: UInt64), _ changeCount: UInt64) -> Bool {
    asked.changeCount != changeCount || !unread.isEmpty
  }

  /// Records the cores that other members use, and the nodes that would tell of more.
  ///
  /// - Parameter cores: the cores, each with the smallest gap before nodes that name it.
  mutating func update(_ cores: [Fixed32: Gap], unread: NeededBlocks, _ changeCount: UInt64, now: UInt64) {
    asked = (now, changeCount)
    self.unread = unread
    others.removeAll { cores[$0.key] == nil }
    for key in cores.keys.sorted() where !others.contains(where: { $0.key == key }) {
      others.append(Other(key: key, deadline: now + Self.pauseMilliseconds))
    }
    for i in others.indices { others[i].gap = cores[others[i].key] ?? .none }
  }

  /// Examines the cores that are due.
  ///
  /// - Parameter isFollowed: decides whether the base should move to a core. It chooses the length at which the
  ///   core is compared, and notes the blocks that are missing for the decision.
  /// - Returns: the core to move to.
  mutating func look(
    now: UInt64,
    _ isFollowed: (_ key: Fixed32, _ length: inout UInt64, _ needs: inout NeededBlocks, _ gap: Gap) -> Bool
  ) -> Fixed32? {
    for i in others.indices where others[i].needs != nil || others[i].deadline <= now {
      var needs = NeededBlocks()
      let isFollowed = isFollowed(others[i].key, &others[i].length, &needs, others[i].gap)
      if !isFollowed, !needs.isEmpty, others[i].needs != needs || now < others[i].deadline {
        if others[i].needs != needs { others[i].deadline = now + Self.timeoutMilliseconds }
        others[i].needs = needs
        continue
      }
      others[i].needs = nil
      others[i].length = 0
      others[i].pause = min(others[i].pause * 2, Self.longestPauseMilliseconds)
      others[i].deadline = now + others[i].pause
      if isFollowed { return others[i].key }
    }
    return nil
  }
}

/// The system cores from which a base has moved away.
struct LeftCores {
  /// How much was signed there at that time.
  private var lengths: [Fixed32: UInt64] = [:]

  mutating func insert(_ key: Fixed32, signed length: UInt64) { lengths[key] = length }

  /// Whether a core may still have members: the base was never there, or more was signed since it left.
  func isAlive(_ key: Fixed32, signed length: UInt64) -> Bool { lengths[key].map { length > $0 } ?? true }
}
