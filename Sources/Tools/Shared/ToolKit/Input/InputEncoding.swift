package import ArgumentParser

/// The character encoding of a text that a tool reads. The user names it, since bytes do not tell their encoding.
package struct InputEncoding: Equatable, Sendable {
  /// The option `--encoding`.
  package struct Options: ParsableArguments {
    @Option(
      name: .customLong("encoding"),
      help: ArgumentHelp(
        "The character encoding of the input, by a name from `iconv -l` (default: utf-8).", valueName: "name"),
      transform: InputEncoding.init(named:))
    package var given: InputEncoding?

    package init() {}

    package var chosen: InputEncoding { given ?? .utf8 }
  }

  /// The name for `iconv_open`, and for messages.
  let name: String

  package static let utf8 = InputEncoding(name: "UTF-8")

  /// What a user can do about a text that is not UTF-8.
  package static func advice(naming example: String = "windows-1252") -> String {
    "give the encoding, such as --encoding \(example)"
  }

  /// As in browsers, Latin-1 and Shift-JIS mean the code pages of Windows, since files with those labels are written in
  /// them. By the standards, `€` would be read as a control character, and the backslash of JSON as `¥`.
  private static let aliases = [
    "UTF8": "UTF-8", "LATIN1": "WINDOWS-1252", "LATIN-1": "WINDOWS-1252", "ISO-8859-1": "WINDOWS-1252",
    "SHIFT-JIS": "CP932", "SHIFT_JIS": "CP932", "SJIS": "CP932",
  ]
}

extension InputEncoding {
  /// - Throws: a `ValidationError` unless iconv converts from this encoding without losing anything.
  package init(named given: String) throws {
    // `iconv -l` prints slashes after each name.
    let words = given.uppercased().split { $0 == "/" || $0 == "," || $0 == " " }
    guard !words.contains("IGNORE"), !words.contains("TRANSLIT") else {
      throw ValidationError("//IGNORE and //TRANSLIT are not accepted, because they drop or change characters")
    }
    let plain = words.joined(separator: "/")
    name = Self.aliases[plain] ?? plain
    // To iconv, an empty name means the encoding of the locale.
    guard self == .utf8 || !name.isEmpty && CharacterConverter(from: self) != nil else {
      throw ValidationError("iconv does not know this encoding; `iconv -l` lists the names")
    }
  }
}
