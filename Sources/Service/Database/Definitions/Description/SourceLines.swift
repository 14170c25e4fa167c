/// The lines on which the parts of a JSON text begin, for messages about a file that people edit.
package struct SourceLines {
  /// The names of members and the positions in lists that lead to a part.
  typealias Place = [String]

  private var lines: [Place: Int] = [:]
  /// The first member that an object has twice. A parser keeps only the last value.
  private(set) var repetition: (name: String, line: Int)?

  /// - Parameter text: valid JSON; by default no line is known.
  package init(_ text: [UInt8] = []) {
    var (place, line, index, expectsName) = (Place(), 1, 0, false)
    // For each open list the position in it, and nil for each open object.
    var open: [Int?] = []
    while index < text.count {
      let byte = Unicode.Scalar(text[index])
      index += 1
      switch byte {
      case "\n": line += 1
      case "{", "[":
        lines[place] = lines[place] ?? line
        open.append(byte == "[" ? 0 : nil)
        place.append("0")
        expectsName = byte == "{"
      case "}", "]":
        (_, _, expectsName) = (open.popLast(), place.popLast(), false)
      case "," where !open.isEmpty:
        let next = open.removeLast().map { $0 + 1 }
        open.append(next)
        (place[place.count - 1], expectsName) = ("\(next ?? 0)", next == nil)
      case "\"":
        let start = index
        while index < text.count, text[index] != UInt8(ascii: "\"") {
          index += text[index] == UInt8(ascii: "\\") ? 2 : 1
        }
        if expectsName {
          let name = String(decoding: text[start..<min(index, text.count)], as: UTF8.self)
          (place[place.count - 1], expectsName) = (name, false)
          if lines[place] != nil, repetition == nil { repetition = (name, line) }
        }
        lines[place] = lines[place] ?? line
        index += 1
      default: break
      }
    }
  }

  /// The line of a part or, if that is missing, of the nearest one around it.
  func line(of place: Place) -> Int? { place.indices.reversed().lazy.compactMap { lines[Array(place[...$0])] }.first }
}
