import AutobaseOrder
package import ByteCoding

/// Lets an indexer rest between rounds of votes, while nobody waits for a signature
/// (docs/internals/adr/0063-votes-on-demand.md).
///
/// A *round* begins with the entries that the indexer knows at that moment, and ends when those entries are final and signed.
/// During a round, the indexer votes by the usual rules. The next round begins when values are open again, but no sooner than
/// the spacing after that end. So a value that follows a pause gets its votes at once, and a stream of values gets a few votes
/// for each spacing. The indexers see a round end at about the same time, which keeps their rests in step without a message.
///
/// A *request* says that somebody waits. It ends the rest, and for a short time none begins.
///
/// A writer that watches the signed view before its next write also waits, but sends no request. A rest then gathers only that
/// single write, and saves nothing. So after such a rest the indexer takes none for a while, unless a write arrives during a round.
package struct VotePacer {
  /// How long a request counts. The request may overtake the entries that it is about, and a caller that has waited once
  /// will probably wait again.
  package static let requestMilliseconds: UInt64 = 150

  /// For how many spacings the indexer takes no rest after a rest that has gathered only one write.
  private static let skippedRestCount: UInt64 = 10

  private enum Phase {
    /// No round runs, since no value is open or a request counts.
    case unpaced
    case round(SigningGoal)
    /// Values are open, and wait for the next round.
    case resting
  }

  private let spacingMilliseconds: UInt64
  private var phase = Phase.unpaced
  /// The earliest time for the next round.
  private var nextRoundTime: UInt64 = 0
  /// When the last request stops counting.
  private var requestEnd: UInt64 = 0
  /// Until when a round that leaves no value open is followed by no rest.
  private var skippingEnd: UInt64 = 0
  /// The total length of the views at the last update. It grows with each write, whether or not the write is still open.
  private var viewLength: UInt64 = 0
  /// How often writes have arrived since the last round ended; nil if that round has left values open.
  private var arrivalCount: Int?

  /// - Parameter spacingMilliseconds: the length of a rest; 0 for none.
  package init(spacingMilliseconds: UInt64) { self.spacingMilliseconds = spacingMilliseconds }

  /// When the indexer's rest ends; nil while it does not rest.
  package var restEnd: UInt64? { if case .resting = phase { nextRoundTime } else { nil } }

  /// Notes that somebody waits for a signature. Call ``update(_:now:isUrgent:)`` afterwards.
  package mutating func hearRequest(now: UInt64) { requestEnd = now + Self.requestMilliseconds }

  /// Ends or begins a round or a rest. Call it after each change of the base, and at ``restEnd``.
  ///
  /// - Parameter isUrgent: whether the owner has a reason of its own against a rest.
  package mutating func update(_ base: Autobase, now: UInt64, isUrgent: () -> Bool) {
    defer { assert(restEnd ?? .max > now, "A rest that has ended would wake the node without end") }
    countArrival(in: base)
    guard spacingMilliseconds > 0, base.isIndexer, now >= requestEnd else {
      phase = .unpaced
      return
    }
    if case .round(var goal) = phase {
      // A goal that cannot be judged, because blocks are missing, keeps the round open. That costs only votes.
      let isReached = (try? goal.isReached(by: base)) == true
      guard isReached else {
        phase = .round(goal)
        return
      }
      endRound(leavingValuesOpen: base.hasOpenValues, now: now)
    }
    let hasRestedForOneWrite = restEnd ?? .max <= now && arrivalCount == 1
    if hasRestedForOneWrite { skippingEnd = now + Self.skippedRestCount * spacingMilliseconds }
    if !base.hasOpenValues {
      phase = .unpaced
    } else if now < nextRoundTime, !base.hasUrgentVotes, !isUrgent() {
      phase = .resting
    } else {
      phase = .round(SigningGoal(base.info.heads))
    }
  }

  private mutating func countArrival(in base: Autobase) {
    let length = base.info.views.reduce(0) { $0 &+ $1.length }
    if length > viewLength { arrivalCount? += 1 }
    viewLength = length
  }

  private mutating func endRound(leavingValuesOpen areValuesOpen: Bool, now: UInt64) {
    // A write that has arrived during the round has probably not waited for the round's signatures.
    if areValuesOpen { skippingEnd = 0 }
    arrivalCount = areValuesOpen ? nil : 0
    nextRoundTime = now < skippingEnd ? now : now + spacingMilliseconds
  }
}

extension Autobase {
  /// Whether the base is in a procedure that takes several rounds of votes, each of which a rest would prolong.
  fileprivate var hasUrgentVotes: Bool {
    let areIndexersChanging = !info.indexers.lazy.map(\.key).elementsEqual(
      linearizer.consensus.indexers.lazy.map(\.key))
    return areIndexersChanging || owesLinkToNewCore
  }

  /// Whether a writer that passes the test has entries in the graph that are not final.
  package func hasOpenEntries(ofWriterWhere isMeant: (Fixed32) -> Bool) -> Bool {
    readers.all.contains { $0.window.length > $0.window.offset && isMeant($0.key) }
  }
}
