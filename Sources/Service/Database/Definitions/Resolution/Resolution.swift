import ByteCoding
import CompactEncoding
package import JSON
package import SchemaJSON

/// A request of the method `write` that ends a conflict: a repair or a dismissal (docs/reference/conflicts.md).
///
/// The id of the conflict stands inside the changes, and not beside them. `rpc-call` may build a request anew from its
/// changes, as for `--return`, and a repair that had lost its id there would be applied as a plain write.
package struct Resolution: Sendable {
  package let conflict: ConflictID
  /// The changes that bring the lost write back. A dismissal has none.
  package let changes: [Change]
  /// The names of the records that the request is about.
  package let names: [JSON]
  /// The id of an ignored write. Its repair takes that id, so that the repair and a retry by the write's caller count once.
  package let writeID: WriteID?

  private static let repairs = "repairs"
  private static let writeIDMember = "writeId"
  private static let dismiss = "dismiss"

  /// The request that repairs a conflict by some changes.
  package static func repair(of conflict: ConflictID, by changes: [Change], usingUp id: WriteID? = nil) throws -> JSON {
    let items = try changes.map { change -> JSON in
      var item = try item(change, conflict)
      if let id { item[writeIDMember] = .string("\(Hex.encode(id.series))/\(id.number)") }
      return .object(item)
    }
    return ["changes": .array(items)]
  }

  package static func dismissal(of conflict: ConflictID, names: [JSON]) -> JSON {
    ["changes": [[dismiss: .string("\(conflict)"), "names": .array(names)]]]
  }

  private static func item(_ change: Change, _ conflict: ConflictID) throws -> JSONObject {
    var item = try change.json().object ?? JSONObject()
    item[repairs] = .string("\(conflict)")
    return item
  }
}

extension Resolution {
  /// Reads a request of `write`; nil if the request names no conflict.
  package init?(_ json: JSON, in definition: Definition, _ stamp: Stamp) throws(FormError) {
    guard var request = json.object, let items = request["changes"]?.array else { return nil }
    if items.contains(where: { $0[Self.dismiss] != .none }) {
      guard items.count == 1, request.count == 1 else {
        throw FormError("the dismissal of a conflict must be the only item in its request")
      }
      do { try self.init(dismissal: items[0]) } catch { throw error.inside("changes[0]") }
      return
    }
    guard let named = items.lazy.compactMap({ $0[Self.repairs] }).first else { return nil }
    guard items.allSatisfy({ $0[Self.repairs] == named }) else {
      throw FormError("all changes of a repair must have the same conflict id in the field \"repairs\"")
    }
    let writeID = items[0][Self.writeIDMember]
    guard items.allSatisfy({ $0[Self.writeIDMember] == writeID }) else {
      throw FormError("all changes of a repair must have the same writeId")
    }
    request["changes"] = .array(items.map(Self.plain))
    let changes = try definition.changes(.object(request), stamp)
    self.init(
      conflict: try Self.id(named), changes: changes, names: changes.map { $0.collection.name(of: $0.value) },
      writeID: try Self.writeID(writeID))
  }

  private init(dismissal item: JSON) throws(FormError) {
    let members = try item.members([Self.dismiss, "names"])
    let conflict = try Self.id(members[Self.dismiss] ?? .null)
    guard let names = members["names"]?.array, conflict.isAbout(names) else {
      throw FormError(
        "cannot dismiss the conflict, because the field \"names\" does not match the conflict "
          + "id; `ab-linearize conflicts --dismissals` prints valid requests")
    }
    self.init(conflict: conflict, changes: [], names: names, writeID: nil)
  }

  private static func id(_ json: JSON) throws(FormError) -> ConflictID {
    guard let id = json.string.flatMap({ ConflictID($0) }) else {
      throw FormError("expected the id of a conflict, which has 32 hex digits; found \(json)")
    }
    return id
  }

  private static func writeID(_ json: JSON?) throws(FormError) -> WriteID? {
    guard let json else { return nil }
    let parts = (json.string ?? "").split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, let series = Hex.decode(String(parts[0])), series.count == WriteID.seriesSize,
      let number = UInt64(parts[1]), number < WriteID.numberLimit
    else { throw FormError("the field \"writeId\" must consist of 32 hex digits, a slash and a number; found \(json)") }
    return WriteID(series: series, number: number)
  }

  private static func plain(_ item: JSON) -> JSON {
    guard var object = item.object else { return item }
    object[repairs] = .none
    object[writeIDMember] = .none
    return .object(object)
  }
}
