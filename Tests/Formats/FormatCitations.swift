import Glibc

/// The sections of `docs/reference/formats` that a source text names, as in "docs/reference/formats/autobase.md §4.1, §4.2".
struct FormatCitations {
  /// Names of pages, each with the number of a section, or nil when only the page is named.
  private(set) var found: [(page: String, section: String?)] = []

  init(_ source: [UInt8]) {
    let folder = "docs/reference/formats/"
    // Most files cite nothing.
    guard (source + [0]).withUnsafeBytes({ strstr($0.bindMemory(to: CChar.self).baseAddress!, folder) }) != nil else {
      return
    }
    // A comment may break anywhere in a citation.
    let lines = String(decoding: source, as: UTF8.self).split(separator: "\n").map { line in
      String(line.drop { $0 == " " }.drop { $0 == "/" }.drop { $0 == " " })
    }
    let text = lines.joined(separator: " ")
    for part in text.split(separator: folder, omittingEmptySubsequences: false).dropFirst() {
      let name = part.prefix { $0.isLetter || $0.isNumber || $0 == "-" }
      guard part[name.endIndex...].hasPrefix(".md") else { continue }
      let page = name + ".md"
      var rest = part.dropFirst(page.count)
      var sections: [String] = []
      // What may stand between the numbers of one citation.
      while let start = rest.firstIndex(where: { $0 == "§" || $0.isNumber }),
        [" ", ", ", " to ", " and ", "–"].contains(rest[..<start]), rest[start] == "§" || !sections.isEmpty
      {
        rest = rest[start...].drop { $0 == "§" }
        let number = rest.prefix { $0.isNumber || $0 == "." }
        rest = rest[number.endIndex...]
        sections.append(String(number.hasSuffix(".") ? number.dropLast() : number))
      }
      found += sections.isEmpty ? [(String(page), nil)] : sections.map { (String(page), $0) }
    }
  }
}
