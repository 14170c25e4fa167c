/// Measures how long new parts of the view wait until a majority of the indexers has signed them.
public struct SigningClock: Sendable {
  /// Lengths that are measured at a time. While so many are open, further ones are not.
  private static let limit = 1_024

  /// How many lengths of the view were signed.
  public private(set) var count: UInt64 = 0
  /// How long they had waited, all together.
  public private(set) var milliseconds: UInt64 = 0
  /// Lengths that are not signed yet, ascending, and since when the view has them.
  private var open: [(length: UInt64, time: UInt64)] = []
  /// The length at the last call; nil before the first one, which cannot tell how long its blocks have been there.
  private var seen: UInt64?

  public init() {}

  /// Notes the state of the view after each change.
  public mutating func note(length: UInt64, signedLength: UInt64, now: UInt64) {
    defer { seen = length }
    guard let seen else { return }
    // Entries that are not final can be ordered again. Then the view has other blocks from there on.
    while let last = open.last, last.length > length { open.removeLast() }
    if length > seen, open.count < Self.limit { open.append((length, now)) }
    let signed = open.prefix { $0.length <= signedLength }
    for entry in signed {
      count += 1
      milliseconds += now - min(now, entry.time)
    }
    open.removeFirst(signed.count)
  }
}
