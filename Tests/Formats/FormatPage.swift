import JSON
import TestSupport

/// A page of `docs/reference/formats`: its headings, and its examples.
///
/// Examples are in blocks that begin with "```example". A line with a colon at its end names their type. Each other
/// line is an example: a value as JSON, ` = `, and its bytes. Indented lines continue the line before; text after `#`
/// is a comment.
struct FormatPage {
  struct Example {
    let line: Int
    let type: String
    let value: JSON
    let bytes: Substring
  }

  private(set) var examples: [Example] = []
  /// The numbers that headings begin with, without a dot at the end.
  private(set) var sections: Set<String> = []

  init(_ text: String) throws {
    var fence: Substring?
    var type = ""
    var example: (line: Int, text: String)?

    for (number, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
      let code = line.prefix { $0 != "#" }
      if example != nil, fence == "example", line.first?.isWhitespace == true {
        example?.text += " " + code
        continue
      }
      if let (line, text) = example { examples.append(try Self.example(line, type, text)) }
      example = nil
      if line.hasPrefix("```") {
        fence = fence == nil ? line.dropFirst(3) : nil
      } else if fence == nil, line.hasPrefix("#") {
        let title = line.drop { $0 == "#" }.split(separator: " ").first ?? ""
        sections.insert(String(title.hasSuffix(".") ? title.dropLast() : title))
      } else if fence == "example", code.hasSuffix(":") {
        type = String(code.dropLast())
      } else if fence == "example", !code.isEmpty {
        example = (number + 1, String(code))
      }
    }
  }

  private static func example(_ line: Int, _ type: String, _ text: String) throws -> Example {
    guard let equals = text.firstRange(of: " = ") else { throw VectorError("line \(line) has no bytes: \(text)") }
    let value = try JSON(parsing: String(text[..<equals.lowerBound]))
    return Example(line: line, type: type, value: value, bytes: text[equals.upperBound...])
  }
}
