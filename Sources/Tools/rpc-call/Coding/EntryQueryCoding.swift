import ByteCoding
import JSON
import RegistryCalls
import SchemaJSON
import Tables

/// The coding of `list-entries` with query options, for a server that has described itself as a registry; see ``EntryQuery``.
struct EntryQueryCoding: MethodCoding {
  /// The coding of `list-entry`.
  let sent: DatabaseCoding

  var kind: CallKind { sent.kind }
  var requestFields: [RequestField]? {
    (EntryQuery.filters.reversed() + ["after"]).map { RequestField(name: $0, cell: .text) }
      + (sent.requestFields ?? []).filter { !(Query.feedMembers + ["after"]).contains($0.name) }
  }

  func label(of json: JSON, within item: JSON) -> JSONObject { JSONObject() }

  func request(_ json: JSON?, isStrict: Bool) throws(FormError) -> CallRequest {
    try sent.request(EntryQuery.request(json ?? .object(JSONObject())), isStrict: isStrict)
  }

  func answer(_ bytes: [UInt8], keyText: (Fixed32) -> String) throws(CallFailure) -> JSON? {
    try sent.answer(bytes, keyText: keyText).map(EntryQuery.reply)
  }
}
