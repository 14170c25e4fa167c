/// Asks the peer which blocks it has (docs/reference/formats/wire.md §6.4).
extension CorePeer {
  /// Asks which blocks of a range the peer has, unless that was asked before.
  func want(_ range: Range<UInt64>, any: Bool = false) {
    guard range.upperBound > have.contiguous, range.lowerBound < remote.length else { return }
    var want: WantMessage
    if any && replicator.settings.usesSmallWants {
      var length: UInt64 = 32
      while range.lowerBound / length != (range.upperBound - 1) / length { length *= 2 }
      want = WantMessage(start: range.lowerBound / length * length, length: length, any: true)
    } else {
      want = WantMessage(start: range.lowerBound / segment * segment, length: segment)
    }
    guard let old = localWants.insert(want) else { return }
    for old in old { send(.unwant, old) }
    send(.want, want)
    if !want.any { (hasOpenWant, owesHoldings) = (true, true) }
  }

  /// Runs `body`, whose wants are no reason to wait.
  func withoutWaiting(_ body: () throws -> Void) rethrows {
    let before = owesHoldings
    defer { owesHoldings = before }
    try body()
  }

  /// Asks about a range segment by segment, until the limit of wants is reached. Withdraws no wants to make room:
  /// for a peer that claims a huge log, this would never end.
  func wantMissing(_ range: Range<UInt64>) {
    guard !range.isEmpty, have.contiguous < remote.length else { return }
    let end = min(range.upperBound, remote.length)
    var start = max(range.lowerBound, have.contiguous)
    while start < end {
      if localWants.isFull { localWants.forget(below: replicator.local.contiguous) }
      guard !localWants.isFull else { return }
      want(start..<start + 1)
      start = (start / segment + 1) * segment
    }
  }

  private var segment: UInt64 { replicator.settings.usesSmallWants ? LocalWants.smallSegment : LocalWants.segment }
}
