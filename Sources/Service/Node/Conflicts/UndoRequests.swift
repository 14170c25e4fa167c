package import CompactEncoding
package import Definitions

/// Turns the differences between two states into requests of the method `write` that bring the first state back. Each holds
/// only while its records are as in the second.
///
/// A record can take a value of a unique index back only when its present holder gives it up. So its request comes after
/// that of the holder, and records that have swapped values share one.
package struct UndoRequests {
  private let emit: ([Change]) throws -> Void
  /// The changes that take or give up unique values, each with those that it takes.
  private var held: [(change: Change, takes: [[Value]])] = []
  /// The place in ``held`` of the change that gives up a value.
  private var holders: [[Value]: Int] = [:]

  package init(emit: @escaping ([Change]) throws -> Void) { self.emit = emit }

  /// Nil stands for no record.
  package mutating func add(before: Value?, after: Value?, in collection: RecordCollection) throws {
    func uniqueValues(_ record: Value?) -> [[Value]] {
      guard let record else { return [] }
      return collection.indexes.filter(\.isUnique).map { [.string($0.fullName)] + $0.key.map { $0.value(in: record) } }
    }
    let change = Change(restoring: before, over: after, in: collection)
    let (wanted, present) = (uniqueValues(before), uniqueValues(after))
    guard wanted != present else { return try emit([change]) }
    for value in present where !wanted.contains(value) { holders[value] = held.count }
    held.append((change, wanted))
  }

  /// Emits the remaining requests. Call it after the last difference.
  package func finish() throws {
    let needs: [[Int]] = held.map { $0.takes.compactMap { holders[$0] } }
    var waiting = [[Int]](repeating: [], count: held.count)
    for (place, others) in needs.enumerated() { for other in others { waiting[other].append(place) } }
    var open = needs.map(\.count)
    var unsent = Set(held.indices)
    // A stack, on which the changes that need no other come before those that are in a circle.
    var next = Array((held.indices.filter { open[$0] == 0 } + held.indices).reversed())
    while let first = next.popLast() {
      guard unsent.remove(first) != nil else { continue }
      var (group, seenCount) = ([first], 0)
      while seenCount < group.count {
        for other in needs[group[seenCount]] where unsent.remove(other) != nil { group.append(other) }
        seenCount += 1
      }
      try emit(group.map { held[$0].change })
      for place in group.flatMap({ waiting[$0] }) {
        open[place] -= 1
        if open[place] == 0 { next.append(place) }
      }
    }
  }
}
