package import ByteCoding
import JSON

/// The operation `configure`, which changes a setting of the cluster or acts on one (docs/reference/formats/settings.md).
package struct SettingOperation: Sendable {
  package enum Action: UInt64, Sendable {
    case set, remove
    /// Applies the deletion in ``SettingOperation/value``, unless the setting that asked for it has changed.
    case enforce
  }

  package let action: Action
  package let name: [UInt8]
  /// The hash of the setting as its author saw it. A removal ignores it.
  package let parent: Fixed32
  package let value: [UInt8]

  package init(_ action: Action, _ name: [UInt8], parent: Fixed32 = Fixed32(), value: [UInt8] = []) {
    (self.action, self.name, self.parent, self.value) = (action, name, parent, value)
  }

  var json: JSONObject {
    JSONObject([("action", .string("\(action)")), ("setting", .string(String(decoding: name, as: UTF8.self)))])
  }
}

extension SettingOperation: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint(action.rawValue)
    writer.buffer(name)
    writer.fixed32(parent)
    writer.buffer(value)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    let number = try reader.uint()
    guard let action = Action(rawValue: number) else { throw .unknown(what: "action", value: number) }
    try self.init(action, reader.buffer(), parent: reader.fixed32(), value: reader.buffer())
  }
}
