package import ByteCoding
package import HypercoreCrypto
package import JSON
import ToolKit

/// Converts messages of `ab-apply(5)` to lines and back, with the encodings that the program chose.
public struct ApplyCodec: Sendable, Hashable {
  public var values: ApplyEncoding
  public var blocks: ApplyEncoding
  /// The views, in order. The first one is the default.
  public var views: [String]

  /// Makes a codec. Hello lines do not depend on its settings.
  public init(values: ApplyEncoding = .hex, blocks: ApplyEncoding = .hex, views: [String] = []) {
    self.values = values
    self.blocks = blocks
    self.views = views
  }
}

extension JSON {
  package func writeLine(to output: inout [UInt8]) {
    write(to: &output)
    output.append(10)
  }
}

extension JSONObject {
  package func required<T>(
    _ name: String, _ expected: String, _ read: (JSON) -> T?
  ) throws(ApplyProtocolError) -> T {
    guard let value = self[name].flatMap(read) else { throw .member(name, expected: expected) }
    return value
  }

  package func optional<T>(
    _ name: String, _ expected: String, _ read: (JSON) -> T?
  ) throws(ApplyProtocolError) -> T? {
    guard let value = self[name], !value.isNull else { return nil }
    guard let result = read(value) else { throw .member(name, expected: expected) }
    return result
  }
}

package enum ApplyMember {
  package static let number = "an integer of at least 0"
  package static let key = "a key"
  package static let flag = "true or false"
  package static let names = "an array of names"

  package static func key(_ value: JSON) -> Fixed32? { value.string.flatMap { try? KeyIdentifier.decode($0) } }

  package static func names(_ value: JSON) -> [String]? { list(value, of: \.string) }

  static func position(_ value: JSON) -> Checkout? {
    guard let core = value["core"].flatMap(key), let length = value["length"]?.unsigned else { return nil }
    return Checkout(key: core, length: length)
  }

  /// Nil unless the value is an array, and `item` can read all its elements.
  static func list<T>(_ value: JSON, of item: (JSON) -> T?) -> [T]? {
    guard let items = value.array else { return nil }
    let found = items.compactMap(item)
    return found.count == items.count ? found : nil
  }

  package static func json(_ position: Checkout) -> JSON {
    ["core": .string(KeyIdentifier.encode(position.key)), "length": number(position.length)]
  }

  package static func json(_ positions: [Checkout]) -> JSON { .array(positions.map { json($0) }) }

  package static func number(_ value: UInt64) -> JSON { .integer(Int64(clamping: value)) }

  package static func object(_ line: [UInt8]) throws(ApplyProtocolError) -> (type: String?, object: JSONObject) {
    let value: JSON
    do throws(JSONError) { value = try JSON(parsingExactly: WindowsText.unmarked(line)) } catch {
      throw .notAnObject("\(error)")
    }
    guard let object = value.object else { throw .notAnObject("another JSON value") }
    return (object["type"]?.string, object)
  }
}
