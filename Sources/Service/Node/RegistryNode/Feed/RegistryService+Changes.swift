import Hypercore
import JSON
import Registry

/// The change feed, and reads at its positions.
extension RegistryService {
  /// The next portion for a follower. For a position beyond the view, the call first waits for a majority to confirm the view.
  package func read(_ cursor: inout ChangeCursor, for state: CallState?) throws -> ChangeCursor.Portion {
    try cursor.read(ChangeSource(following: node)) {
      // A node without a majority reports no changes, instead of failing.
      state?.continuesWithoutQuorum = true
      return try isConfirmed(state)
    }
  }

  /// Answers `list-C` with `since` (docs/reference/formats/databases.md §10.7). If there are no changes, a call that can be
  /// suspended waits for them once.
  func changes(_ request: JSON, of collection: RecordCollection, for call: Call) throws -> JSON {
    guard let since = try request.members(Query.feedMembers)["since"], since.string != nil || since.unsigned != nil
    else { throw FormError("expected a position in the change feed, or \"now\"").inside("since") }
    if let prefix = request["prefix"], prefix.string == nil { throw FormError("expected a string").inside("prefix") }
    if since == "stored" {
      let position = try ChangeSource(node).position(at: lastingLength(for: call.state))
      return ["changes": [], "next": ["since": .string("\(position)")]]
    }
    var cursor = ChangeCursor(
      after: since == "now" ? nil : try ChangePosition(since.string ?? since.text()),
      try ChangeFilter(collection, prefix: request["prefix"]?.string), isOnlySigned: true)
    let before = cursor.position
    let portion = try read(&cursor, for: call.state)
    if cursor.position == before, let state = call.state, state.knownLength == nil {
      state.knownLength = try ChangeSource(node).signedLength
      throw Wait.changes
    }
    let changes = try portion.events.map { event in
      var object = try event.json(in: portion.definition ?? node.records.definition())
      object["position"] = .string("\(event.position)")
      return JSON.object(object)
    }
    var next = request.object ?? JSONObject()
    next["since"] = cursor.position.map { .string("\($0)") }
    return ["changes": .array(changes), "next": .object(next)]
  }

  /// The records at a position, and the collection as it was defined there: later indexes have no entries yet.
  func records(
    at text: JSON, of collection: RecordCollection, for call: Call
  ) throws -> (DatabaseView, RecordCollection) {
    let (given, source) = (try ChangePosition(text.string ?? text.text()), try ChangeSource(node))
    let (position, match) = (given.asSigned, try source.match(given.asSigned))
    if given.unsignedHash != nil, call.shownConsistency == .local {
      guard match == .found || match == .unsigned || source.cut.lacks(stateAt: position.length) else {
        throw RegistryFailure.stateGone(
          at: given, "its newest writes were not signed yet, and this node has reordered them or lacks them")
      }
    } else if match != .lost, position.length > source.signedLength,
      try !isConfirmed(call.state) || match == .unsigned
    {
      throw RegistryFailure.refused(
        "The node has not yet received the signatures up to position \(position)", .catchingUp)
    }
    guard !source.cut.lacks(stateAt: position.length) else {
      throw RegistryFailure.stateGone(at: given, "a compaction has removed that state")
    }
    guard match == .unsigned || match == .found && position.length <= source.signedLength else {
      throw RegistryFailure.stateGone(at: given, "that state is not in this database's history")
    }
    guard let records = try node.records.at(position.length) else {
      throw FormError(
        "the change feed cannot begin in the middle of a transaction; begin from the current position (now)"
      ).inside("at")
    }
    guard try !node.records.hadPredecessor(of: collection, at: position.length) else {
      throw RegistryFailure.stateGone(at: given, "the collection has been dropped since then")
    }
    return (records, try node.records.definition(at: position.length).collection(collection.fullName) ?? collection)
  }
}

extension RegistryFailure {
  fileprivate static func stateGone(at position: ChangePosition, _ cause: String) -> RegistryFailure {
    .refused("The state at position \(position) cannot be listed: \(cause); begin the list again", .stateGone)
  }
}
