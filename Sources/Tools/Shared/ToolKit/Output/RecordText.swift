import Basics
import ByteCoding
package import JSON

/// A record or a request as words for people: the values of its key, and then `name=value` for each other field.
///
/// ```text
/// 17 customer="Ann Lee" item=tea paid=false
/// ```
package struct RecordText {
  /// How much of a record a text has.
  package enum Extent {
    /// Only the key.
    case key
    /// For a line that may be cut, in which keys and hashes are shortened.
    case summary
    case whole
  }

  private struct Field {
    let name: String
    let value: JSON
    /// The value in a record with which this record is contrasted, if it differs there.
    var otherValue: JSON?
  }

  /// The widest key that a summary repeats although the reader knows the record.
  private static let widestKnownKey = 16
  /// The number of characters that a summary shows before the place at which two texts differ.
  private static let contextLength = 8
  private static let ellipsis = Terminal.isUTF8 ? "…" : "..."

  private var key: [JSON] = []
  private var fields: [Field] = []
  private var isKnown = false
  private let keepsNulls: Bool
  private let isComplete: Bool

  /// - Parameters:
  ///   - keyPaths: the fields of the key, with a dot before the name of a nested field.
  ///   - keepsNulls: whether null has a meaning, as in a patch, where it clears a field.
  ///   - isComplete: whether a field that is missing has no value, as in a put.
  package init(_ record: JSON, keyPaths: [String], keepsNulls: Bool = false, isComplete: Bool = false) {
    self.isComplete = isComplete
    self.keepsNulls = keepsNulls
    guard let object = record.object else {
      key = [record]
      return
    }
    key = keyPaths.compactMap { path in path.split(separator: ".").reduce(Optional(record)) { $0?[String($1)] } }
    for (name, value) in object where !keyPaths.contains(where: name.isExactly) {
      fields.append(Field(name: name, value: value))
    }
  }

  /// The record for a reader who knows its key, and looks for the difference from another state of the record. The fields that
  /// differ come first, where a cut spares them, and include those that have lost their values.
  ///
  /// - Parameter other: nil if there is no other state.
  package func contrasted(with other: RecordText?) -> RecordText {
    var result = self
    result.isKnown = true
    guard let other else { return result }
    for field in other.fields where isComplete && !has(field.name) {
      result.fields.append(Field(name: field.name, value: .null))
    }
    // A patch or a deletion says nothing about the fields that it lacks.
    for (index, field) in result.fields.enumerated() where other.isComplete || other.has(field.name) {
      let otherValue = other.fields.first { $0.name.isExactly(field.name) }?.value ?? .null
      if otherValue != field.value { result.fields[index].otherValue = otherValue }
    }
    return result
  }

  private func has(_ name: String) -> Bool { fields.contains { $0.name.isExactly(name) } }

  private var shownFields: [Field] { fields.filter { keepsNulls || !$0.value.isNull || $0.otherValue != nil } }

  /// The words, escaped for a terminal.
  package func text(_ extent: Extent) -> String {
    (extent == .key ? [keyText(extent)] : [keyText(extent), fieldsText(extent)])
      .filter { !$0.isEmpty }.joined(separator: " ")
  }

  package func keyText(_ extent: Extent) -> String {
    let text = key.map { Self.word($0, extent, isKey: true) }.joined(separator: " ")
    let isLeftOut = extent == .summary && isKnown && !shownFields.isEmpty && BriefText.width(text) > Self.widestKnownKey
    return isLeftOut ? Self.ellipsis : text
  }

  /// The fields that differ, shortest first; then the other fields; and last keys and hashes, which tell a reader least
  /// unless they are an id.
  package func fieldsText(_ extent: Extent) -> String {
    var differing: [String] = []
    var plain: [String] = []
    var hashes: [String] = []
    for field in shownFields {
      let value = extent == .whole ? field.value : Self.fromDifference(field)
      let word = Self.word(.string(field.name), .whole, isKey: true) + "=" + Self.word(value, extent, isKey: false)
      if field.otherValue != nil {
        differing.append(word)
      } else if field.name != "id", field.value.string.flatMap(Self.shortHash) != nil {
        hashes.append(word)
      } else {
        plain.append(word)
      }
    }
    return (differing.sorted { $0.count < $1.count } + plain + hashes).joined(separator: " ")
  }

  /// The value of a field without a long beginning that it shares with the other value.
  private static func fromDifference(_ field: Field) -> JSON {
    guard let text = field.value.string, let other = field.otherValue?.string, shortHash(text) == nil else {
      return field.value
    }
    let sharedCount = zip(text, other).prefix { $0 == $1 }.count
    guard sharedCount > 2 * contextLength else { return field.value }
    let start = NumberBoundary.start(at: text.index(text.startIndex, offsetBy: sharedCount - contextLength), in: text)
    return .string(start == text.startIndex ? text : ellipsis + text[start...])
  }

  /// A text has quotation marks only if it could be taken for several words, or for a value of another type.
  private static func word(_ value: JSON, _ extent: Extent, isKey: Bool) -> String {
    let value = extent == .whole ? value : withShortHashes(value)
    guard let text = value.string, isOneWord(text) else { return SafeText.terminal(value.text()) }
    let looksLikeJSON = !isKey && (try? JSON(parsing: text)) != nil
    return looksLikeJSON ? value.text() : SafeText.terminal(text)
  }

  private static func isOneWord(_ text: String) -> Bool {
    let hasSeparator = text.unicodeScalars.contains { scalar in
      scalar.properties.isWhitespace || SafeText.isControl(scalar) || "\"=\\".unicodeScalars.contains(scalar)
    }
    return !text.isEmpty && !hasSeparator
  }

  private static func withShortHashes(_ value: JSON) -> JSON {
    if let short = value.string.flatMap(shortHash) { return .string(short) }
    if let items = value.array { return .array(items.map(withShortHashes)) }
    guard let object = value.object else { return value }
    return .object(JSONObject(object.map { ($0, withShortHashes($1)) }))
  }

  /// The beginning of a key, a hash or the id of a model's version; nil for any other text. Hex keeps as many digits as the
  /// short id of a version has.
  private static func shortHash(_ text: String) -> String? {
    let isHex = [40, 64].contains(text.utf8.count) && text.allSatisfy(\.isHexDigit) && !text.allSatisfy(\.isNumber)
    let isKey = text.utf8.count == 52 && text.utf8.allSatisfy("ybndrfg8ejkmcpqxot1uwisza345h769".utf8.contains)
    guard isHex || isKey else { return nil }
    return text.prefix(isHex ? 12 : BriefText.shortKeyLength) + ellipsis
  }
}
