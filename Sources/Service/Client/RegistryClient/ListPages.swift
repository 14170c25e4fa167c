package import JSON
package import RegistryCalls

/// Says which calls of `list-C` read a list or a count, so that all its pages show one state. It makes no calls itself.
///
/// Most lists have one page, and take one call. If the first page is not enough, the reader asks for a position, and begins
/// again with that position as `at`. If the state at that position disappears, the reader starts over, unless records have
/// been passed on.
package struct ListPages: Sendable {
  package enum Call: Sendable {
    /// A page of the query, with this request.
    case page(JSON)
    /// A position of the change feed, with this request.
    case position(JSON)
    /// The method `wait-signed`.
    case signatures
  }

  private enum Phase {
    case firstPage, position, pages, end
    /// A node of release 0.6.0 has positions only for signed states, so the writes that it has stored must be signed first.
    case signatures, signedPosition
  }

  /// How many records were taken or counted since the list last began.
  package private(set) var count = 0
  private let query: JSONObject
  private let limit: Int
  private let pageSize: Int?
  private let consistency: Consistency
  private let holdsRecordsBack: Bool
  private var phase: Phase
  private var (position, cursor): (JSON?, JSON?)
  private var restartsLeft: Int

  /// - Parameters:
  ///   - limit: how many records are wanted.
  ///   - pageSize: nil to count the records.
  ///   - holdsRecordsBack: whether the caller passes nothing on before the end, and forgets its records when ``count`` is 0.
  package init(
    _ query: JSONObject, limit: Int, pageSize: Int?, _ consistency: Consistency, holdsRecordsBack: Bool = false
  ) {
    (self.query, self.limit, self.pageSize, self.consistency) = (query, limit, pageSize, consistency)
    self.holdsRecordsBack = holdsRecordsBack || pageSize == nil
    (phase, restartsLeft) = query["at"]?.isNull == false ? (.pages, 0) : (.firstPage, 3)
  }

  private var showsStoredWrites: Bool { consistency == .local || consistency == .current }

  /// The consistency of ``call``. A page at a position shows the same records whatever a majority says.
  package var callConsistency: Consistency { phase == .pages && consistency == .current ? .local : consistency }

  /// The next call; nil at the end of the list.
  package var call: Call? {
    switch phase {
    case .firstPage, .pages:
      var request = query
      if let position { request["at"] = position }
      if let cursor { request["after"] = cursor }
      guard let pageSize else { return .page(["count": .object(request)]) }
      request["limit"] = .integer(Int64(max(1, min(limit - count, pageSize))))
      return .page(.object(request))
    case .position where showsStoredWrites: return .position(["since": "stored"])
    case .position, .signedPosition: return .position(["since": "now"])
    case .signatures: return .signatures
    case .end: return nil
    }
  }

  /// Takes the reply to ``call``, and returns the records to pass on.
  package mutating func take(_ reply: JSON) -> ArraySlice<JSON> {
    switch phase {
    case .firstPage, .pages:
      let records = (reply["records"] ?? reply["entries"])?.array ?? []
      let found = min(reply["count"]?.integer.map(Int.init(clamping:)) ?? records.count, limit - count)
      let isLast = reply["next"]?.isNull != false || count + found == limit
      guard phase == .pages || isLast else {
        phase = .position
        return []
      }
      (count, cursor, phase) = (count + found, reply["next"], isLast ? .end : .pages)
      return records.prefix(max(0, found))
    case .position, .signedPosition: (position, phase) = (reply["next"]?["since"], .pages)
    case .signatures: phase = .signedPosition
    case .end: break
    }
    return []
  }

  /// Takes the failure of ``call``, and returns whether the list goes on.
  package mutating func recover(from code: FailureCode?) -> Bool {
    switch (phase, code) {
    case (.position, .badRequest) where showsStoredWrites: phase = .signatures
    // A node that is no member any more has nothing left to be signed.
    case (.signatures, .notWritable): phase = .signedPosition
    case (.pages, .stateGone) where restartsLeft > 0 && (count == 0 || holdsRecordsBack):
      (phase, cursor, count, restartsLeft) = (.position, nil, 0, restartsLeft - 1)
    default: return false
    }
    return true
  }
}
