package import SchemaJSON

/// A place in one history of a database, for followers that come back later, perhaps to another node.
///
/// The forms are in docs/reference/formats/databases.md §10.7. Followers store positions, so every form stays readable.
package struct ChangePosition: Equatable, Sendable, CustomStringConvertible {
  /// A prefix of a view, identified by its length and hash.
  struct State: Equatable {
    var length: UInt64
    /// The first hex digits of the tree hash. Positions from release 0.3.0 have none for a signed state.
    var hash: String?
  }

  static let (hashDigits, keyDigits) = (16, 8)
  /// The placeholder for an unknown key in a position's text.
  private static let noKey = "0"

  /// The number of blocks whose changes the follower has.
  package let length: UInt64
  /// The first digits of the database's key.
  var key: String?
  /// The signed state that the follower's records depend on; nil when the follower has named only a length.
  var signed: State?
  /// The tree hash at ``length``, if that length was not signed yet.
  var unsignedHash: String?
  /// Where the snapshot ends for a follower that is starting over; otherwise 0. From earlier blocks, the follower gets
  /// only the records that ``signed`` has.
  var snapshotEnd: UInt64 = 0

  package init(length: UInt64) { self.length = length }

  init(_ state: State, key: String?) { (length, signed, self.key) = (state.length, state, key) }

  /// Reads a position, the `ETag` of a list, or a length.
  package init(_ text: String) throws(FormError) {
    let wrong = FormError(
      "invalid position \(text): expected the id of an event in the change feed, "
        + "or a number of blocks of the view (0 is the beginning)")
    func number(_ digits: Substring) throws(FormError) -> UInt64 {
      guard let number = UInt64(digits), number < 1 << 62 else { throw wrong }
      return number
    }
    let halves = text.drop { "W/\"".contains($0) }.prefix { $0 != "\"" }.split(
      separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
    let parts = halves[0].split(separator: "-", omittingEmptySubsequences: false)
    length = try number(parts[0])
    switch parts.count {
    case 1: break
    case 2 where parts[1].count == Self.hashDigits: signed = State(length: length, hash: String(parts[1]))
    case 2: (key, signed) = (String(parts[1]), State(length: length))
    case 4:
      let (hash, rest) = (String(parts[2].prefix(Self.hashDigits)), String(parts[2].dropFirst(Self.hashDigits)))
      (key, signed) = (String(parts[1]), State(length: length, hash: hash))
      guard case let signedLength = try number(parts[3]), signedLength < length else { break }
      (unsignedHash, signed) = (hash, State(length: signedLength, hash: rest.isEmpty ? nil : rest))
    default: throw wrong
    }
    if key == Self.noKey { key = nil }
    guard halves.count == 2 else { return }
    let snapshot = halves[1].split(separator: ".", omittingEmptySubsequences: false)
    snapshotEnd = try number(snapshot[0])
    let state =
      snapshot.count == 3
      ? State(length: try number(snapshot[1]), hash: String(snapshot[2])) : State(length: snapshotEnd)
    guard parts.count == 2, state.length >= max(length, snapshotEnd) else { throw wrong }
    signed = state
  }

  package var description: String {
    guard let signed else { return "\(length)" }
    let head = "\(length)-\(key ?? Self.noKey)"
    if snapshotEnd > 0 { return "\(head)@\(snapshotEnd)" + (signed.hash.map { ".\(signed.length).\($0)" } ?? "") }
    let hashes = (unsignedHash ?? "") + (signed.hash ?? "")
    return hashes.isEmpty ? head : "\(head)-\(hashes)-\(signed.length)"
  }

  /// The first hex digits of the tree hash at ``length``, if the position has it.
  package var hash: String? { snapshotEnd == 0 ? asSigned.signed?.hash : nil }

  /// This position for a follower that cannot undo changes, and so depends on all of them.
  var asSigned: ChangePosition {
    unsignedHash == nil ? self : ChangePosition(State(length: length, hash: unsignedHash), key: key)
  }
}
