import ByteCoding
import CompactEncoding
import Database
import HypercoreCrypto
import JSON

/// The writes to one record since a state that the writers of its conflicts had seen, followed by the planned repairs.
///
/// Equal values do not tell whose work a field holds, since a put also writes the fields that its caller has only read. So
/// the history traces each field back to its *makers*: the write that set the field, and those that have built on that value.
final class RecordHistory {
  struct Step {
    let effect: RecordEffect
    /// Nil for a planned repair, which has seen all earlier steps.
    let clock: VectorClock?
    /// The conflict that the step repairs, if the finder has come across that conflict.
    let repaired: ConflictMark?
    /// Whether the step had not seen the state at which the history begins. What its node had is then not known.
    var missesStart = false
    /// For a write that the order has not applied, the heads that a writer needs in order to know that.
    var refusal: [Checkout]?
    /// For a put without a condition, the record that its node had.
    fileprivate(set) var found: JSON?

    var isRepair: Bool { clock == nil || effect.write.repaired != nil }
    var creates: Bool { !effect.after.isNull && (found ?? effect.before).isNull }
    var deletes: Bool { effect.after.isNull && !effect.before.isNull }

    func adds(to path: FieldPath) -> Bool { effect.summed.touches(path) && !effect.assigned.touches(path) }
    func saw(_ other: Step) -> Bool { clock.map { other.clock != nil && $0.includes(other.effect.write.node) } ?? true }

    /// Whether the step's node may have had a write that the order has not applied, and may have taken it for applied.
    func reliesOn(_ other: Step) -> Bool {
      guard let clock, let heads = other.refusal else { return false }
      return saw(other) && !heads.allSatisfy(clock.includes)
    }
  }

  /// The makers of a field at one step.
  struct Origin {
    fileprivate(set) var makers: [Int] = []
    /// The makers, with the lost writes in place of their repairs.
    fileprivate(set) var contents: Set<Int> = []
    fileprivate(set) var setter: Int?
  }

  /// Beyond this many steps, a run of sums after the conflicts is kept as one step, so that a busy counter needs little memory.
  private static let exactCount = 10_000

  let collection: RecordCollection
  private(set) var steps: [Step] = []
  /// The steps that create or delete the record, and those that the order has not applied.
  private(set) var lifeEvents: [Int] = []
  private(set) var refusals: [Int] = []
  /// The paths that callers have changed with sums since the conflicts, such as a counter and the time of its last change.
  private(set) var busyPaths: Set<FieldPath> = []
  private let first: JSON
  private var numbers: [ConflictMark.Write: Int] = [:]
  private var origins: [FieldPath: Origin] = [:]
  private var lostByPuts: [ConflictID: [FieldPath: [Int]]] = [:]

  init(of collection: RecordCollection, from first: JSON) { (self.collection, self.first) = (collection, first) }

  subscript(write: ConflictMark.Write) -> Int? { numbers[write] }

  /// - Parameters:
  ///   - isConcurrent: whether the step has missed any earlier entry.
  ///   - isLate: whether the step comes after all conflicts.
  func append(_ new: Step, as write: ConflictMark.Write?, isConcurrent: Bool = false, isLate: Bool = false) throws {
    var step = new
    if isLate, !step.isRepair, !step.effect.summed.isEmpty { busyPaths.formUnion(step.effect.changed) }
    if isLate, steps.count > Self.exactCount, let last = steps.last, last.effect.changed == step.effect.changed,
      [last, step].allSatisfy({ !$0.isRepair && $0.refusal == nil && $0.effect.changed.allSatisfy($0.adds) })
    {
      return
    }
    if step.refusal == nil, !step.missesStart, let change = step.effect.change, change.kind == .put,
      change.condition == nil
    {
      step.found = try isConcurrent ? record(seenBy: step) : step.effect.before
    }
    let number = steps.count
    steps.append(step)
    if let write { numbers[write] = number }
    if step.refusal != nil { refusals.append(number) }
    if step.creates || step.deletes { lifeEvents.append(number) }
    for path in origins.keys where step.effect.changed.touches(path) {
      guard var origin = origins.removeValue(forKey: path), step.adds(to: path) else { continue }
      add(number, at: path, to: &origin)
      origins[path] = origin
    }
  }

  /// The record after the steps that a writer had seen.
  private func record(seenBy writer: Step) throws -> JSON {
    var (record, patches) = (first, [Change]())
    for step in steps.reversed() where step.refusal == nil && writer.saw(step) {
      guard let patch = step.effect.change, patch.kind == .patch else {
        record = step.effect.after
        break
      }
      patches.append(patch)
    }
    guard !record.isNull, !patches.isEmpty else { return record }
    return try collection.storedJSON(
      patches.reversed().reduce(collection.record(record)) { (try? $1.patching($0)) ?? $0 })
  }

  /// The makers of a field after a step, the newest first. A put that has passed on what its node had is no maker.
  private func makers(of path: FieldPath, after last: Int) -> [Int] {
    var (found, carrier) = ([Int](), Step?.none)
    for number in (0...last).reversed() {
      let step = steps[number]
      let counts =
        carrier.map {
          $0.saw(step) && step.refusal == nil && (step.effect.changed + step.effect.assigned).touches(path)
        }
        ?? step.effect.changed.touches(path)
      guard counts else { continue }
      if let record = step.found, record.member(at: path) == step.effect.after.member(at: path) {
        carrier = step
        continue
      }
      found.append(number)
      if sets(number, path) { break }
    }
    return found
  }

  /// Whether a step gives a field a value that does not build on the one before.
  private func sets(_ number: Int, _ path: FieldPath) -> Bool {
    let step = steps[number]
    guard !step.isRepair else { return !step.adds(to: path) }
    return step.effect.change?.condition == nil && step.effect.assigned.touches(path)
  }

  func origin(of path: FieldPath) -> Origin {
    let origin = origins[path] ?? origin(of: path, after: steps.count - 1)
    origins[path] = origin
    return origin
  }

  func origin(of path: FieldPath, after last: Int) -> Origin {
    var origin = Origin()
    for number in makers(of: path, after: last) { add(number, at: path, to: &origin) }
    return origin
  }

  private func add(_ number: Int, at path: FieldPath, to origin: inout Origin) {
    origin.makers.append(number)
    origin.contents.formUnion(steps[number].repaired.map { lostMakers(of: path, in: $0) } ?? [number])
    if sets(number, path) { origin.setter = number }
  }

  /// The makers of a field that were lost in a conflict. A lost put also stands for the writes that it had passed on, since those
  /// have no conflict of their own.
  func lostMakers(of path: FieldPath, in mark: ConflictMark) -> [Int] {
    guard let loser = self[mark.loser], let winner = mark.winner.flatMap({ self[$0] }),
      !Set(mark.superseded).covers(path)
    else { return [] }
    let lost = steps[loser].effect
    guard lost.changed.touches(path) || lost.isWhole && steps[winner].effect.isWhole else { return [] }
    guard lost.isWhole else { return [loser] }
    if let known = lostByPuts[mark.id]?[path] { return known }
    // The winner may have seen a maker only as a lost write, which the lost put has carried back since.
    let kept = origin(of: path, after: winner)
    let contents = kept.contents.union(kept.makers)
    let found = makers(of: path, after: loser).filter { maker in
      !steps[winner].saw(steps[maker]) || !contents.contains(maker) && kept.setter.map { knows($0, of: maker) } != true
    }
    lostByPuts[mark.id, default: [:]][path] = found
    return found
  }

  /// Whether the value of one step takes another step into account. A repair stands for the write that it brings back.
  func knows(_ later: Int, of earlier: Int) -> Bool {
    let (later, earlier) = (original(of: later), original(of: earlier))
    // A program, or a write with a condition, goes by the record that it finds in the order.
    let step = steps[later]
    let goesByOrder = step.refusal == nil && (step.effect.change == nil || step.effect.change?.condition != nil)
    return earlier <= later && (goesByOrder || step.saw(steps[earlier]))
  }

  private func original(of number: Int) -> Int { steps[number].repaired.flatMap { self[$0.loser] } ?? number }

  /// Whether a step's value may contain a change of a field that the order has refused, or has counted at another place.
  func mayCarryRefusal(_ number: Int, at path: FieldPath) -> Bool {
    refusals.contains { other in
      let effect = steps[other].effect
      return other < number && steps[number].reliesOn(steps[other]) && (effect.assigned + effect.summed).touches(path)
    }
  }

  func isUnchanged(after number: Int) -> Bool { steps[(number + 1)...].allSatisfy(\.effect.changed.isEmpty) }
}
