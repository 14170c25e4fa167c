import CompactEncoding
import JSON
import RegistryCalls
import SchemaJSON

/// A put, a patch or a delete within a request, with what is needed to tell the user of it.
struct NamedChange: Sendable {
  /// Its form within a `write`.
  private(set) var json: JSON
  private var change: Change
  /// The line of the input that has it, when that is not the line of its call.
  var line: Int?

  /// - Throws: when every node would refuse it.
  init(_ change: Change, json: JSON) throws(FormError) {
    if change.kind != .delete, let flaw = change.collection.flaw(of: change.value) {
      throw FormError("the \(flaw.text)")
    }
    (self.change, self.json) = (change, json)
  }

  var isRepeatable: Bool { change.isRepeatable }
  var isPut: Bool { change.kind == .put }
  var isPatch: Bool { change.kind == .patch }

  var doubt: String? {
    change.fieldsThatStoreActions.first.map {
      "the object in the field \($0) would be stored as plain data, so any \"set\", \"add\" or "
        + "condition in it would have no effect; for compare-and-swap, write "
        + "\(JSON.string($0)):NEW,\"\(PatchSection.conditions.rawValue)\":{\(JSON.string($0)):{\"eq\":OLD}}"
    }
  }

  /// The same bytes for all changes of one record.
  var target: [UInt8] { (try? change.target()) ?? [] }

  /// Only what ``name(within:)`` needs, for a request that is encoded already and waits among many.
  var withoutRecord: NamedChange {
    var copy = self
    (copy.json, copy.change) = (["key": key], Change(change.kind, change.collection, .null))
    return copy
  }

  private var key: JSON { .object(change.collection.keyMembers(of: json["record"] ?? json["key"] ?? .null)) }

  /// Such as `put-order {"id":17}`; without the key if the text around it has that already.
  func name(within text: String) -> String {
    let key = key.text()
    return "\(change.kind.rawValue)-\(change.collection.name)" + (text.contains(key) ? "" : " " + key)
  }
}
