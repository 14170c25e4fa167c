/// Measures how long new parts of the view wait until a majority of the indexers has signed them.
public struct SigningClock: Sendable {
  /// The most unsigned lengths that are timed at once. Further ones are not measured.
  private static let limit = 1_024

  /// How many lengths of the view were signed.
  public private(set) var count: UInt64 = 0
  /// The total time that the signed lengths had waited.
  public private(set) var milliseconds: UInt64 = 0
  /// Lengths that are not signed yet, ascending, and since when the view has them.
  private var open: [(length: UInt64, time: UInt64)] = []
  /// The length at the last call; nil before the first one, which cannot tell how long its blocks have been there.
  private var seen: UInt64?
  /// Since when the view has had unsigned blocks while no more of it was signed.
  private var stop: (signedLength: UInt64, time: UInt64)?

  public init() {}

  /// Notes the state of the view after each change.
  public mutating func note(length: UInt64, signedLength: UInt64, now: UInt64) {
    defer { seen = length }
    if length <= signedLength {
      stop = nil
    } else if stop?.signedLength != signedLength {
      stop = (signedLength, now)
    }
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

  /// For how many milliseconds blocks have waited while none was signed.
  func standstill(at now: UInt64) -> UInt64 { stop.map { now - min($0.time, now) } ?? 0 }
}
