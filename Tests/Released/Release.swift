import TestSupport
import Testing

/// A released version, and the files that its tools made. README.md describes its folder.
struct Release: CustomTestStringConvertible, Sendable {
  /// The commit.
  let name: String

  static let all = ["5c7c3a2", "e2594789", "3169d0c4", "6f2da5c6", "93b84b70", "0ee1793e", "ad188d05", "fce5f8db"].map(
    Release.init)

  var testDescription: String { name }

  /// The path of one of its files.
  func path(_ file: String) -> String { "\(checkout)/Tests/Released/\(name)/\(file)" }

  /// The text of one of its files.
  func text(_ file: String) throws -> String { String(decoding: try readFile(path(file)), as: UTF8.self) }

  /// The lines of one of its files.
  func lines(_ file: String) throws -> [String] { try text(file).split(separator: "\n").map(String.init) }
}
