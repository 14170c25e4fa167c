/// Gives out names that differ for SQLite, which ignores the case of ASCII letters. A second `price` becomes `price_2`.
struct SQLNames {
  private var taken: Set<[UInt8]> = []

  mutating func unique(_ wish: String) -> String {
    // A zero byte would end a statement.
    let base = String(decoding: wish.utf8.map { $0 == 0 ? UInt8(ascii: "_") : $0 }, as: UTF8.self)
    var (name, count) = (base, 1)
    while !taken.insert(Self.folded(name)).inserted {
      count += 1
      name = "\(base)_\(count)"
    }
    return name
  }

  static func folded(_ name: String) -> [UInt8] { name.utf8.map { 65...90 ~= $0 ? $0 + 32 : $0 } }

  /// The name as a statement can have it, whatever its characters.
  static func quoted(_ name: String) -> String {
    "\"" + String(decoding: name.utf8.flatMap { $0 == UInt8(ascii: "\"") ? [$0, $0] : [$0] }, as: UTF8.self) + "\""
  }

  static func list(_ names: [String]) -> String { names.map(quoted).joined(separator: ", ") }
}
