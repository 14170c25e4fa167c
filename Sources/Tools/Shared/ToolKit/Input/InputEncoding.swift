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
  /// The lists have all names that iconv has for these encodings, without punctuation.
  private static let aliases = [
    "UTF-8": ["UTF8"], "CP932": ["SJIS", "SHIFTJIS", "MSKANJI", "CSSHIFTJIS"],
    "WINDOWS-1252": [
      "LATIN1", "L1", "CSISOLATIN1", "88591", "ISO88591", "ISO885911987", "ISOIR100", "CP819", "IBM819", "OSF00010001",
    ],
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
    let bare = plain.filter { $0.isLetter || $0.isNumber }
    name = Self.aliases.first { $0.value.contains(bare) }?.key ?? plain
    // To iconv, an empty name means the encoding of the locale.
    guard self == .utf8 || !name.isEmpty && CharacterConverter(from: self) != nil else {
      throw ValidationError("iconv does not know this encoding; `iconv -l` lists the names")
    }
  }
}
