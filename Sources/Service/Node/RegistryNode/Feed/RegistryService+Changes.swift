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

  /// The records at a signed position, and the collection as it was defined there: later indexes have no entries yet.
  func records(
    at text: JSON, of collection: RecordCollection, for call: Call
  ) throws -> (DatabaseView, RecordCollection) {
    let (position, source) = (try ChangePosition(text.string ?? text.text()).asSigned, try ChangeSource(node))
    let match = try source.match(position)
    if match != .lost, position.length > source.signedLength, try !isConfirmed(call.state) || match == .unsigned {
      throw RegistryFailure.refused(
        "The node has not yet received the signatures up to position \(position)", .catchingUp)
    }
    guard match == .found, position.length <= source.signedLength, !source.cut.lacks(stateAt: position.length) else {
      throw RegistryFailure.refused(
        "The change feed cannot resume at position \(position): compaction has removed that position, or it "
          + "is not in this database's history; begin again from the current position (now)",
        .stateGone)
    }
    guard let records = try node.records.at(position.length) else {
      throw FormError(
        "the change feed cannot begin in the middle of a transaction; begin from the current position (now)"
      ).inside("at")
    }
    guard try !node.records.hadPredecessor(of: collection, at: position.length) else {
      throw RegistryFailure.refused(
        "The collection has been dropped since position \(position); begin again from the current position (now)",
        .stateGone)
    }
    return (records, try node.records.definition(at: position.length).collection(collection.fullName) ?? collection)
  }
}
