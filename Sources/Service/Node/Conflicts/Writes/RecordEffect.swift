import ByteCoding
import CompactEncoding
import Definitions
import JSON

/// A field of a record, or a member inside one. The empty path is the whole record.
typealias FieldPath = [ExactText]

/// What one write did to one record at its place in the order.
struct RecordEffect {
  /// That of the write in its step.
  let number: Int
  let write: LoggedWrite
  /// Nil for a program or a change of a model.
  let change: Change?
  /// Null where there is no record.
  let (before, after): (JSON, JSON)
  let changed: [FieldPath]
  /// What the write sets, whatever it finds there.
  let assigned: [FieldPath]
  /// The fields to which the write adds.
  let summed: [FieldPath]

  init(_ number: Int, _ write: LoggedWrite, _ change: Change?, before: JSON, after: JSON) {
    (self.number, self.write, self.change, self.before, self.after) = (number, write, change, before, after)
    changed = Self.differences(before, after)
    summed = (change?.summedFields ?? []).map { [ExactText($0)] }
    assigned =
      switch change {
      case let change? where change.kind == .patch: change.overwrittenPaths.map { $0.map { ExactText($0) } }
      // The deletion of a model spares work that it had not seen.
      case let change? where change.kind == .delete && !after.isNull: []
      case .some: [[]]
      case nil: changed == [[]] ? [[]] : []
      }
  }

  var isWhole: Bool { assigned == [[]] }

  /// What it has changed without regard to the value that it found. Conditions, sums and programs go by that value.
  var overwritten: [FieldPath] { change == nil || change?.condition != nil ? [] : Self.overlap(changed, assigned) }

  static func differences(_ first: JSON, _ second: JSON) -> [FieldPath] {
    guard first != second else { return [] }
    guard let first = first.object, let second = second.object else { return [[]] }
    return (first.keys + second.keys.filter { first[$0] == .none }).flatMap { name in
      var (old, new) = (first[name] ?? .null, second[name] ?? .null)
      // A merge into a field without a value adds members, and leaves the others to later merges.
      if old.isNull, new.object?.isEmpty == false { old = .object(JSONObject()) }
      if new.isNull, old.object?.isEmpty == false { new = .object(JSONObject()) }
      return differences(old, new).map { [ExactText(name)] + $0 }
    }
  }

  /// The parts of a record that both lists name.
  static func overlap(_ first: [FieldPath], _ second: [FieldPath]) -> [FieldPath] {
    let (firstSet, secondSet) = (Set(first), Set(second))
    return first.filter(secondSet.covers) + second.filter { firstSet.covers($0) && !firstSet.contains($0) }
  }
}

extension Set<FieldPath> {
  func covers(_ path: FieldPath) -> Bool { (0...path.count).contains { contains(Array(path[..<$0])) } }
}

extension [FieldPath] {
  /// Whether one of the paths lies within a part of a record, or contains that part.
  func touches(_ path: FieldPath) -> Bool { contains { $0.starts(with: path) || path.starts(with: $0) } }
}

extension JSON {
  /// The part of a record at a path; null if the record has none.
  func member(at path: FieldPath) -> JSON { path.reduce(self) { $0[$1.text] ?? .null } }
}

extension RecordCollection {
  /// A record as readers would get it, so that equal ones compare equal; null for none.
  func storedJSON(_ value: Value?) throws -> JSON {
    try value.map { try json((try? record(decoding: bytes($0))) ?? $0) } ?? .null
  }
}
