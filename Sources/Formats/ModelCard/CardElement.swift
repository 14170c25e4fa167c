/// An element that a card may have, with the attributes that it may keep.
struct CardElement {
  typealias Bytes = ArraySlice<UInt8>

  private static let names = Set(
    """
    a b blockquote br caption code dd del details div dl dt em h1 h2 h3 h4 h5 h6 hr i img ins kbd li mark ol p pre s \
    small strong sub summary sup table tbody td tfoot th thead tr u ul
    """.split(separator: " ").map(String.init))
  private static let standIns = [
    "article": "div", "center": "div", "figcaption": "div", "figure": "div", "section": "div", "strike": "s",
    "samp": "code", "tt": "code", "var": "i",
  ]

  let name: String
  /// The values are not escaped yet.
  private(set) var attributes: [(name: String, value: Bytes)] = []

  var isEmpty: Bool { ["br", "hr", "img"].contains(name) }

  /// What a tag is called in the result; nil if it is left out.
  static func name(for tag: String) -> String? { names.contains(tag) ? tag : standIns[tag] }

  init?(_ tag: String, _ given: [String: Bytes]) {
    guard let name = Self.name(for: tag) else { return nil }
    self.name = name
    let side = tag == "center" ? "center" : String(decoding: given["align"] ?? [], as: UTF8.self).lowercased()
    if ["center", "right"].contains(side) { keep("align", Bytes(side.utf8)) }
    keep("data-anchor", given["id"] ?? (name == "a" ? given["name"] : nil))
    switch name {
    case "a":
      let address = given["href"] ?? []
      if Self.begins(address, "http://", "https://", "mailto:", "#") {
        keep("href", address)
      } else if Self.isPath(address) {
        keep("data-href", address)
      }
      if attributes.isEmpty { return nil }
    case "img":
      keep("data-src", given["src"].flatMap { Self.isPath($0) || Self.begins($0, "http://", "https://") ? $0 : nil })
      keep("alt", given["alt"])
      for key in ["width", "height"] { keep(key, Self.number(given[key], digits: 4, units: ["", "px", "%"])) }
    // A browser lays out every cell that these cover.
    case "td", "th": for key in ["colspan", "rowspan"] { keep(key, Self.number(given[key], digits: 2)) }
    case "ol": keep("start", Self.number(given["start"], digits: 9))
    case "details": keep("open", given["open"].map { _ in [] })
    default: break
    }
  }

  private mutating func keep(_ name: String, _ value: Bytes?) { if let value { attributes.append((name, value)) } }

  private static func number(_ text: Bytes?, digits: Int, units: [String] = [""]) -> Bytes? {
    guard let text, case let count = text.prefix(while: { 0x30...0x39 ~= $0 }).count, 1...digits ~= count,
      units.contains(where: { text.dropFirst(count).elementsEqual($0.utf8) })
    else { return nil }
    return text
  }

  private static func begins(_ address: Bytes, _ starts: String...) -> Bool {
    starts.contains { address.starts(with: $0.utf8) { RawHTML.lowercased($0) == $1 } }
  }

  /// Whether an address names neither a scheme nor a host. Browsers skip blanks, and take `\` for `/`.
  private static func isPath(_ address: Bytes) -> Bool {
    address.first ?? 0 > 0x20 && !begins(address, "//") && !address.contains { $0 < 0x20 || $0 == UInt8(ascii: "\\") }
      && !address.prefix { $0 != UInt8(ascii: "/") }.contains(UInt8(ascii: ":"))
  }
}
