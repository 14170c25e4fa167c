import ByteCoding
import JSON

/// The first byte of a frame's body: it says which optional fields follow.
struct FrameFlags: OptionSet {
  let rawValue: UInt8

  /// The last field is the JSON text of members that the type does not define.
  static let extra = FrameFlags(rawValue: 0x80)

  init(_ bit: UInt8, if condition: Bool) { rawValue = condition ? bit : 0 }
  init(rawValue: UInt8) { self.rawValue = rawValue }

  /// Reads the flags; unknown ones are an error.
  ///
  /// - Parameter known: the flags that the type defines, besides ``extra``.
  init(from reader: inout Reader, known: UInt8) throws(DecodingError) {
    rawValue = try reader.uint8()
    let unknown = rawValue & ~(known | FrameFlags.extra.rawValue)
    if unknown != 0 { throw .unknown(what: "flag", value: UInt64(unknown)) }
  }

  func has(_ bit: UInt8) -> Bool { rawValue & bit != 0 }
}

extension JSONObject {
  /// The flag that announces the JSON text of these members.
  var frameFlag: FrameFlags { isEmpty ? [] : .extra }

  func encodeFrame(into writer: inout Writer) { if !isEmpty { writer.buffer(JSON.object(self).utf8()) } }

  /// Reads members that ``encodeFrame(into:)`` wrote.
  ///
  /// - Parameter type: the type of the record. Its own members must not be repeated here.
  init(frame reader: inout Reader, _ flags: FrameFlags, of type: (some StreamRecordBody).Type) throws(DecodingError) {
    self.init()
    guard flags.contains(.extra) else { return }
    guard let object = (try? JSON(parsingExactly: reader.buffer()))?.object, !object.isEmpty else {
      throw .invalid("The frame's non-standard fields are not encoded as a non-empty JSON object")
    }
    for name in object.keys where name == "type" || type.memberNames.contains(name) {
      throw .invalid(
        "The frame lists \"\(name)\" among its non-standard fields, but that name is reserved for a standard field")
    }
    self = object
  }
}

extension Reader {
  /// Reads length-prefixed UTF-8; invalid text is an error.
  mutating func text() throws(DecodingError) -> String {
    guard let text = String(validating: try buffer(), as: UTF8.self) else { throw .invalid("A text is not UTF-8") }
    return text
  }
}
