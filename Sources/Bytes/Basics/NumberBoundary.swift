/// Keeps a cut out of the numbers in a text, since a part of a number would read as another number.
package enum NumberBoundary {
  /// The start of the number that has a character at `index`, or `index` itself if no number has.
  package static func start(at index: String.Index, in text: String) -> String.Index {
    guard index < text.endIndex, isOfNumber(index, in: text) else { return index }
    var start = index
    while start > text.startIndex, isOfNumber(text.index(before: start), in: text) { start = text.index(before: start) }
    return start
  }

  /// Besides digits, a number has the points and commas between them, and the `e`, `e+` or `e-` before an exponent.
  private static func isOfNumber(_ index: String.Index, in text: String) -> Bool {
    let before = text[..<index].reversed()
    switch text[index] {
    case ".", ",": return isDigit(before.first) && isDigit(text[index...].dropFirst().first)
    case "e", "E": return isDigit(before.first) && isDigit(text[index...].dropFirst().first { !"+-".contains($0) })
    case "+", "-": return ["e", "E"].contains(before.first) && isDigit(before.dropFirst().first)
    case let character: return isDigit(character)
    }
  }

  private static func isDigit(_ character: Character?) -> Bool { character.map { $0.isASCII && $0.isNumber } ?? false }
}
