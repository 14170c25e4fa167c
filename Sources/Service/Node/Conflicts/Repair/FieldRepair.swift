import ByteCoding
import CompactEncoding
import Definitions
import JSON

/// The patch that brings the overwritten fields of a lost write back into a record, and spares later work.
///
/// A lost sum comes back as a sum. Any other field comes back only if it has kept the value that the winner gave it.
struct FieldRepair {
  let patch: Change
  let result: Value
  /// The fields that stay as they are, since later work has changed them.
  let sparedFields: [String]

  /// - Parameters:
  ///   - paths: the parts of the record that the lost write should get back.
  ///   - isUntouched: whether a part of the record is still as the winner left it.
  /// - Throws: ``RepairAdvice/Reason``.
  init(
    of lost: RecordEffect, at paths: [FieldPath], in record: Value, _ collection: RecordCollection,
    isUntouched: (FieldPath) -> Bool
  ) throws {
    let present = try collection.storedJSON(record)
    var request = try collection.keyJSON(record).object ?? JSONObject()
    var restored: [FieldPath] = []
    var spared: [String] = []
    var hasSum = false
    for path in paths {
      guard let field = path.first?.text else { continue }
      if let sum = try lost.change?.sum(in: field) {
        request[field] = sum
        hasSum = true
      } else if present.member(at: path) == lost.after.member(at: path) {
        continue
      } else if isUntouched(path) {
        restored.append(path)
      } else if !spared.contains(field) {
        spared.append(field)
      }
    }
    guard hasSum || !restored.isEmpty else { throw spared.isEmpty ? RepairAdvice.Reason.alreadyThere : .laterWork }

    func copying(isWhole: Bool) -> JSON {
      restored.reduce(present) { Self.copying($1[...], from: lost.after, to: $0, isWhole: isWhole) ?? $0 }
    }
    var wanted = copying(isWhole: false)
    // A struct that was cleared cannot come back without its required fields.
    if (try? collection.record(wanted)) == .none { wanted = copying(isWhole: true) }
    for field in restored.map({ $0[0].text }) {
      request[field] = wanted[field] ?? .null
      request.put(present[field] ?? .null, at: [PatchSection.conditions.rawValue, field, "eq"])
    }
    do {
      patch = try collection.patch(.object(request))
      result = try patch.patching(record)
    } catch {
      throw RepairAdvice.Reason.doesNotFit
    }
    sparedFields = spared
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

extension JSON {
  /// The part of a record at a path; null if the record has none.
  func member(at path: FieldPath) -> JSON { path.reduce(self) { $0[$1.text] ?? .null } }
}
