import ByteCoding
import JSON
import RegistryCalls
import Tables

/// A request in JSON whose members have got the names of the schema, as ``MemberName`` reads them.
struct RequestMembers {
  private(set) var json: JSON
  /// The members that are misspelled, or that the request does not have.
  private(set) var doubtful: [MemberName] = []
  /// What to say about those of them that may matter.
  private(set) var remarks: [String] = []
  /// Why even a batch must not send the request without them.
  private(set) var refusal: String?
  /// Why a write may have been meant otherwise.
  private(set) var doubt: String?
  /// The first member that is left out although its value may have been meant for a field.
  private(set) var ignored: String?

  /// - Parameter match: reads the names of an object.
  init(_ json: JSON, of coding: any MethodCoding, match: ([String], [RequestField]) -> [MemberName] = MemberName.match)
  {
    let fields = coding.requestFields
    // A line of results wraps a record that has a field with the name of one of its own members.
    let wrapped = json["ok"] == true && fields?.contains { $0.name == "record" } == false ? json["record"] : .none
    let json = wrapped?.object.map { JSON.object($0) } ?? json
    self.json = json
    guard let fields, var object = json.object,
      !Self.hasOnly(fields, object)
    else { return }
    var renamed = JSONObject()
    for name in coding.furtherMembers { renamed[name] = object[name].take() }
    // Without the array, Swift 6.2 fails to compile this.
    for (var name, (_, value)) in zip(match(object.keys, fields), Array(object)) {
      // A list of owners is not the owner.
      if case .slip(let field) = name.meaning, value.string == nil { name.meaning = .unknown(near: field.name) }
      if let field = name.field { renamed[field.name] = value }
      guard let remark = name.remark("field") else { continue }
      doubtful.append(name)
      if name.field == nil, coding.kind.effect != .reads, PatchSection.isMeant(by: name.text, value) {
        refusal =
          "there is no field \(name.text); if you meant the \".if\" or \".merge\" section of a "
          + "patch, spell it exactly so; other requests have no such sections"
      }
      guard Self.matters(name, value, fields) else { continue }
      remarks.append(remark)
      if case .unknown = name.meaning { ignored = ignored ?? name.text }
      if coding.kind.effect != .reads { doubt = doubt ?? name.doubt("field") }
    }
    self.json = .object(renamed)
  }

  /// Members mostly come in the order of the fields, so each search begins where the last one ended.
  private static func hasOnly(_ fields: [RequestField], _ object: JSONObject) -> Bool {
    var next = 0
    return object.allSatisfy { key, _ in
      let fits = { (place: Int) in fields[place].name.isExactly(key) }
      guard let place = (next..<fields.count).first(where: fits) ?? (0..<next).first(where: fits) else { return false }
      next = place + 1
      return true
    }
  }

  /// Programs pass on whole entries and result lines. So a foreign member is worth a word only if the request has an
  /// optional one for which its value may have been meant.
  private static func matters(_ name: MemberName, _ value: JSON, _ fields: [RequestField]) -> Bool {
    if value.isNull || ["ok", "decided", "ticket"].contains(name.text) { return false }
    guard case .unknown(near: nil) = name.meaning else { return true }
    let hasNoText = value.bool != nil || value.double != nil
    return fields.contains { !$0.isRequired && !($0.isText && hasNoText) }
  }
}
