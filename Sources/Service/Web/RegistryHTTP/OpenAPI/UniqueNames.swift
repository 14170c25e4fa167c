/// Hands out the names from which generators make classes and functions.
struct UniqueNames {
  private var taken: Set<String> = []

  /// The wanted name, or that name with a number if it is taken. Names that differ only in case count as the same, since
  /// generators also make file names of them.
  mutating func take(_ wanted: String) -> String {
    var (name, number) = (wanted, 1)
    while !taken.insert(name.lowercased()).inserted {
      number += 1
      name = wanted + "\(number)"
    }
    return name
  }

  /// The runs of letters and digits in ASCII, which names can have in any language.
  static func words(in text: String) -> [Substring] { text.split { !$0.isASCII || !$0.isLetter && !$0.isNumber } }

  /// Joins words: `order-line page` becomes `OrderLinePage`, or `orderLinePage`.
  static func camelCase(_ text: String, isType: Bool) -> String {
    var words = words(in: text)
    if words.first?.first?.isLetter != true { words.insert("type", at: 0) }
    let joined = words.map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined()
    return isType ? joined : joined.prefix(1).lowercased() + joined.dropFirst()
  }
}
