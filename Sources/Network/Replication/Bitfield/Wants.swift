/// The ranges of blocks about which the peer wants to be told.
struct RemoteWants: Sendable {
  /// The longest range that is answered.
  static let maximumLength: UInt64 = 1 << 21

  private var wants: Set<WantMessage> = []
  private(set) var wantsAll = false

  /// Adds a want. An invalid one, or too many, count as a want for everything.
  mutating func insert(_ want: WantMessage) {
    guard !wantsAll else { return }
    let length = want.length
    guard length >= 32, length.nonzeroBitCount == 1, want.start % length == 0 else { return all() }
    wants.insert(want)
    if wants.count > 512 || Set(wants.map(\.length)).count > 4 { all() }
  }

  mutating func remove(_ want: WantMessage) { wants.remove(want) }

  private mutating func all() {
    wantsAll = true
    wants.removeAll()
  }

  func contains(_ range: Range<UInt64>) -> Bool {
    wantsAll || wants.contains { $0.start < range.upperBound && range.lowerBound < $0.start + $0.length }
  }
}

/// The ranges about which this side has asked a peer.
struct LocalWants: Sendable {
  /// Maximum number of wants that a peer holds at once.
  static let limit = 512
  /// Number of blocks in a want.
  static let segment: UInt64 = 1 << 21
  /// Number of blocks in a want with ``ReplicationSettings/usesSmallWants``.
  static let smallSegment: UInt64 = 4_096

  private(set) var wants: [WantMessage] = []
  private var known: Set<WantMessage> = []

  /// Whether adding a want would withdraw another one.
  var isFull: Bool { wants.count >= Self.limit }

  mutating func forget(below length: UInt64) {
    guard wants.contains(where: { $0.start + $0.length <= length }) else { return }
    wants.removeAll { $0.start + $0.length <= length }
    known = Set(wants)
  }

  /// Adds a want.
  ///
  /// - Returns: the wants to withdraw to make room; nil if this want was sent before.
  mutating func insert(_ want: WantMessage) -> [WantMessage]? {
    guard known.insert(want).inserted else { return nil }
    wants.append(want)
    guard wants.count > Self.limit else { return [] }
    let old = wants.removeFirst()
    known.remove(old)
    return [old]
  }

  /// Forgets the wants for a range, because the peer's answer is no longer known. The range can then be asked about
  /// again.
  mutating func forget(_ range: Range<UInt64>) {
    guard !range.isEmpty, !wants.isEmpty else { return }
    wants.removeAll { $0.start < range.upperBound && range.lowerBound < $0.start + $0.length }
    known = Set(wants)
  }
}
