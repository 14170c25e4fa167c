import AutobaseOrder
import CompactEncoding
import Database
import HyperDB
import Hyperbee
import HypercoreCrypto
import IndexEncoder
import JSON

/// The writes of one step of an order, and what they did to each record. All nodes number them alike.
final class StepWrites {
  struct Record {
    let target: [UInt8]
    let collection: RecordCollection
    let key: Value
    /// The writes that name it, each with its change unless only the view tells that.
    fileprivate var writes: [(number: Int, change: Change?)] = []

    var name: JSON { collection.name(of: key) }
  }

  let step: OrderStep
  /// The ignored ones come first.
  let writes: [LoggedWrite]
  let ignoredCount: Int
  private(set) var records: [Record] = []
  private(set) var recordNumbers: [[UInt8]: Int] = [:]
  private let view: DatabaseView
  private var outcomes: [Int: WriteOutcome] = [:]

  init(_ step: OrderStep, in order: any SignedOrder) throws {
    let definition = try order.view.definition()
    func read(_ entries: [Checkout]) throws -> [LoggedWrite] {
      LoggedWrite.all(in: try entries.map { ($0, try order.message($0).value) }, definition)
    }
    let ignored = try read(step.ignored)
    (self.step, view, writes, ignoredCount) = (step, order.view, try ignored + read(step.applied), ignored.count)
    let applied = writes.indices.dropFirst(ignoredCount)
    for number in applied { for change in writes[number].changes ?? [] { add(change, of: (number, change)) } }
    // A node begins a new batch for a program or a change of a model, so the first of these has made all other changes.
    guard !step.blocks.isEmpty,
      let number = applied.first(where: { writes[$0].changes == nil && writes[$0].operation.changesOnlyRecords })
    else { return }
    var changes = try view.database().changes(
      Bounds(gte: Int64(step.blocks.lowerBound), lt: Int64(step.blocks.upperBound)))
    while let found = try changes.next() {
      guard let change = definition.historicCollection(found.collection).map({ Change(.delete, $0, found.value) })
      else {
        continue
      }
      if try recordNumbers[change.target()] == nil { add(change, of: (number, nil)) }
    }
  }

  private func add(_ change: Change, of write: (Int, Change?)) {
    // Members ignore a change whose key cannot be written.
    guard let target = try? change.target() else { return }
    let number = recordNumbers[target] ?? records.count
    if number == records.count {
      records.append(Record(target: target, collection: change.collection, key: change.value))
    }
    recordNumbers[target] = number
    records[number].writes.append(write)
  }

  func outcome(of number: Int) throws -> WriteOutcome {
    guard number >= ignoredCount else { return writes[number].outcome(.skipped, in: view) }
    let outcome = try outcomes[number] ?? writes[number].outcome(step.blocks, nil, view)
    outcomes[number] = outcome
    return outcome
  }

  /// Bytes that name a write in any order: its log entry, and how many writes of that entry come before it.
  func identity(of number: Int) -> [UInt8] {
    let entry = writes[number].node
    let index = writes[..<number].reversed().prefix { $0.node == entry }.count
    return prefixed(UInt64(index), prefixed(entry.length, entry.key.bytes))
  }

  /// Whether a caller's write was refused or ignored, and no write with its id came first.
  ///
  /// A refused repair does not count. Its conflict is still open, and a second conflict could bring the write back twice.
  func isRefused(_ number: Int) throws -> Bool {
    let write = writes[number]
    func sharesID(_ other: Int) -> Bool {
      write.id != nil && writes.indices.contains(other) && writes[other].id == write.id && !writes[other].isRepeat
    }
    // The node adds all further operations of an id. Two of the kind `write` only record a refusal that it gave at once.
    guard !write.isUpkeep, !write.isRepeat, write.repaired == nil, !sharesID(number - 1) else { return false }
    if case .write = write.operation, sharesID(number + 1), case .write = writes[number + 1].operation { return false }
    return try number < ignoredCount
      ? !write.isDecided(in: view.signed(step.before.viewLength)) : outcome(of: number).kind == .refused
  }

  /// The numbers of all writes that name a record, also of those that were refused or repeated.
  func numbers(onRecord number: Int) -> [Int] { records[number].writes.map(\.number) }

  /// What the applied writes did to a record, in their order. The view has only the states before and after all of them.
  func effects(onRecord number: Int) throws -> [RecordEffect] {
    let record = records[number]
    let applied = try record.writes.filter { try outcome(of: $0.number).kind == .applied }
    func stored(at length: UInt64) throws -> Value? {
      do { return try view.signed(length).get(record.collection, record.key) } catch is IndexError { return .none }
    }
    var value = try stored(at: step.blocks.lowerBound)
    return try applied.map { number, change in
      let before = value
      switch number == applied.last?.number ? nil : change {
      case nil: value = try stored(at: step.blocks.upperBound)
      case let change? where change.kind == .patch: value = before.map { (try? change.patching($0)) ?? $0 }
      case let change?: value = change.kind == .put ? .some(change.value) : .none
      }
      return try RecordEffect(
        number, writes[number], change, before: record.collection.storedJSON(before),
        after: record.collection.storedJSON(value))
    }
  }
}
