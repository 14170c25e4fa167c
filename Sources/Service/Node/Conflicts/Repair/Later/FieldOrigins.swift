import ByteCoding
import JSON

/// Which write has given each part of a record its present value.
///
/// Equal values do not show that a field is untouched: later work or a repaired sum can return the field to the winner's value.
struct FieldOrigins {
  typealias Write = ConflictMark.Write

  /// One change of the record, from the order or from a request that is yet to be sent.
  struct Step {
    let before: JSON
    let after: JSON
    let place: Write
    let isRepair: Bool
    /// The replaced write that the change repairs, if its conflict is known.
    let restored: Write?
    let summedFields: [String]
  }

  private struct Origin {
    let place: Write
    /// The replaced write whose value a repair has brought back.
    let restored: Write?
  }

  private var origins: [FieldPath: Origin] = [:]
  /// The origin of the whole record before its last deletion.
  private var beforeDeletion: Origin?

  mutating func take(_ step: Step) {
    let changed = RecordEffect.differences(step.before, step.after)
    guard !changed.isEmpty else { return }
    if step.before.isNull, step.restored != nil {
      // The repair of a replaced write brings a deleted record back as it was, so each part has its former origin.
      origins[[]] = beforeDeletion
      return
    }
    if step.after.isNull { beforeDeletion = origins[[]] }
    for path in changed {
      let isSum = path.first.map { step.summedFields.contains($0.text) } ?? false
      origins[path] = Origin(place: step.place, restored: isSum ? nil : step.restored)
    }
  }

  /// Whether nothing has changed a part of the record since a write, or a repair has brought the value of that write back.
  func isAsLeft(by write: Write, at path: FieldPath) -> Bool {
    origins.allSatisfy { other, origin in
      let isApart = !other.starts(with: path) && !path.starts(with: other)
      return isApart || origin.place <= write || origin.restored == write
    }
  }
}
