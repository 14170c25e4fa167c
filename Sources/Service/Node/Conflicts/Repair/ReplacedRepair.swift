import ByteCoding
import CompactEncoding
import Database
import JSON

/// The change that brings back all of a replaced write. Each method throws a ``RepairPlan/Reason`` if it cannot.
struct ReplacedRepair {
  private typealias Reason = RepairPlan.Reason

  private let mark: ConflictMark
  private let history: RecordHistory
  private let (loser, winner): (Int, Int)
  private let present: Value?

  private var collection: RecordCollection { history.collection }
  private var lost: RecordEffect { history.steps[loser].effect }
  private var won: RecordEffect { history.steps[winner].effect }

  init(_ mark: ConflictMark, _ history: RecordHistory, present: Value?) throws {
    guard let loser = history[mark.loser], let winner = mark.winner.flatMap({ history[$0] }) else {
      throw Reason.missingHistory
    }
    assert(loser < winner && !history.steps[winner].saw(history.steps[loser]))
    (self.mark, self.history, self.loser, self.winner, self.present) = (mark, history, loser, winner, present)
  }

  func change(isNamed: Bool) throws -> Change {
    if won.after.isNull { return try undeletion(isNamed: isNamed) }
    if history.steps[loser].isRepair { throw Reason.lostRepair }
    // The record must have stayed the one that both writers meant.
    for event in history.lifeEvents where event != loser || !lost.after.isNull {
      if event > winner { throw Reason.laterWork }
      let isCommon = [loser, winner].allSatisfy { $0 > event && history.steps[$0].saw(history.steps[event]) }
      if !isCommon { throw Reason.secondCreation }
    }
    guard let present else { throw Reason.laterWork }
    guard lost.after.isNull else { return try patch(of: present) }
    guard history.isUnchanged(after: winner) else { throw Reason.laterWork }
    return Change(restoring: .none, over: present, in: collection)
  }

  /// The record comes back as it was before the deletion, and so with all writes that were lost to that deletion.
  private func undeletion(isNamed: Bool) throws -> Change {
    let isBack = history.lifeEvents.last.map { history.steps[$0].repaired?.winner == mark.winner } == true
    if isBack, let present { return try patch(keyOf: present, [:]) }
    guard history.isUnchanged(after: winner) else { throw Reason.laterWork }
    guard isNamed else { throw Reason.deletedRecord }
    assert(present == .none)
    return Change(restoring: try collection.record(won.before), over: .none, in: collection)
  }

  /// The parts of the record that the winner has taken from the lost write.
  private var lostPaths: [FieldPath] {
    let paths = RecordEffect.overlap(lost.isWhole && won.isWhole ? [[]] : lost.changed, won.overwritten)
    // If a patch has set a field as a whole, a mixture of its members and the winner's would be a value that nobody wrote.
    return paths.map { path in
      let field = Array(path.prefix(1))
      let isWhole = lost.assigned.contains(field) && Set(won.assigned).covers(field)
      return isWhole && !mark.superseded.touches(field) ? field : path
    }
  }

  private func patch(of record: Value) throws -> Change {
    let now = try collection.storedJSON(record)
    var (request, restored) = (JSONObject(), [FieldPath]())
    for path in lostPaths {
      let makers = history.lostMakers(of: path, in: mark)
      // If a value rests on a state before the history, nothing tells which makers it has.
      let setter = lost.isWhole ? history.origin(of: path, after: winner).setter.map { [$0] } ?? [] : []
      if (makers + setter).contains(where: { history.steps[$0].missesStart && !history.steps[$0].adds(to: path) }) {
        throw Reason.missingHistory
      }
      guard !makers.isEmpty, let field = path.first?.text else { continue }
      if makers.contains(where: { history.steps[$0].isRepair }) { throw Reason.lostRepair }
      if makers.allSatisfy({ history.steps[$0].adds(to: path) }) {
        request[field] = try sum(of: missing(makers, at: path), in: field, of: record)
      } else if now.member(at: path) != lost.after.member(at: path) {
        try requireNoOtherWork(at: path, than: makers)
        restored.append(path)
      }
      // A field that has the lost change may owe it to an earlier request, which the order can still refuse.
      for name in request[field] == .none ? [field] : fieldsGuarding(sumIn: field, of: now) {
        request.put(now[name] ?? .null, at: [PatchSection.conditions.rawValue, name, "eq"])
      }
    }
    func copying(isWhole: Bool) -> JSON {
      restored.reduce(now) { Self.copying($1[...], from: lost.after, to: $0, isWhole: isWhole) ?? $0 }
    }
    var wanted = copying(isWhole: false)
    // A struct that was cleared cannot come back without its required fields.
    if (try? collection.record(wanted)) == .none { wanted = copying(isWhole: true) }
    for field in restored.map({ $0[0].text }) { request[field] = wanted[field] ?? .null }
    return try patch(keyOf: record, .object(request))
  }

  private func patch(keyOf record: Value, _ members: JSON) throws -> Change {
    var request = JSONObject(
      Array(try collection.keyJSON(record).object ?? JSONObject()) + (members.object ?? JSONObject()))
    // A patch that changes nothing only ends the conflict.
    if members.object?.isEmpty == true { request[PatchSection.merge.rawValue] = [:] }
    do { return try collection.patch(.object(request)) } catch { throw Reason.doesNotFit }
  }

  /// The fields that must be as planned when a sum is added, since a further site may deliver a put that carries the sum.
  /// Such a put changes the sum's field. While callers keep adding to that field, only the rest of the record can show the put.
  private func fieldsGuarding(sumIn field: String, of record: JSON) -> [String] {
    func isBusy(_ name: String) -> Bool { history.busyPaths.contains { $0.first == ExactText(name) } }
    guard isBusy(field) else { return [field] }
    return collection.memberNames.filter { name in
      let isKey = collection.key.contains { $0.path.isExactly(name) }
      return !isBusy(name) && !isKey && !collection.hasOddDate(.object(JSONObject([(name, record[name] ?? .null)])))
    }
  }

  private func isWinners(_ step: Int) -> Bool { step <= winner && history.steps[winner].saw(history.steps[step]) }

  /// The lost sums that the field lacks. A later put may have carried some of them back.
  private func missing(_ sums: [Int], at path: FieldPath) throws -> [Int] {
    let origin = history.origin(of: path)
    let missing = sums.filter { !origin.contents.contains($0) }
    // Nothing tells whether a value contains a sum that its writer had seen.
    if let setter = origin.setter, !isWinners(setter), !missing.isEmpty,
      history.mayCarryRefusal(setter, at: path) || missing.contains(where: { history.knows(setter, of: $0) })
    {
      throw Reason.laterWork
    }
    return missing
  }

  /// What a patch must add to a field; nil for nothing. A single sum keeps its conditions.
  private func sum(of steps: [Int], in field: String, of record: Value) throws -> JSON? {
    let sums = try steps.reversed().map { step in
      guard let sum = try history.steps[step].effect.change?.sum(in: field) else { throw Reason.doesNotFit }
      return sum
    }
    guard sums.count > 1 else { return sums.first }
    let result = try sums.reduce(record) { record, sum in
      guard let next = try? patch(keyOf: record, .object(JSONObject([(field, sum)]))).patching(record) else {
        throw Reason.doesNotFit
      }
      return next
    }
    let total = (result[field].double ?? 0) - (record[field].double ?? 0)
    return ["add": Int64(exactly: total).map(JSON.integer) ?? .double(total)]
  }

  /// A lost value may replace the winner's value, and work that the lost write had seen, but nothing else.
  private func requireNoOtherWork(at path: FieldPath, than makers: [Int]) throws {
    if makers.contains(where: { history.steps[$0].found != .none && history.mayCarryRefusal($0, at: path) }) {
      throw Reason.unknownOutcome
    }
    for maker in history.origin(of: path).makers where !history.knows(loser, of: maker) {
      guard isWinners(maker), !history.steps[maker].adds(to: path) else { throw Reason.laterWork }
    }
  }

  /// `target` with what `source` has at a path, and otherwise unchanged.
  ///
  /// - Parameter isWhole: whether an object on the way that `target` lacks is copied with all its members.
  private static func copying(
    _ path: FieldPath.SubSequence, from source: JSON?, to target: JSON?, isWhole: Bool
  ) -> JSON? {
    let empty = isWhole || source?.object == nil ? nil : JSONObject()
    guard let name = path.first?.text, var object = target?.object ?? empty else { return source }
    object[name] = copying(path.dropFirst(), from: source?[name], to: object[name], isWhole: isWhole)
    return .object(object)
  }
}
