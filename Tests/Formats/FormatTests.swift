import CompactEncoding
import Glibc
import TestSupport
import Testing

/// The pages of `docs/reference/formats` agree with the modules, and have the sections that comments name.
@Suite struct FormatTests {
  @Test(arguments: files(in: "docs/reference/formats"))
  func examplesMatchTheirBytes(page: String) throws {
    let examples = try load(page).examples
    #expect(!examples.isEmpty)
    for example in examples {
      let place = "\(page):\(example.line)"
      do {
        let bytes = try ExampleTypes.encode(example.type, example.value)
        let stated = try? ByteNotation.decode(example.bytes)
        #expect(stated == bytes, "\(place) is \(Hex.encode(bytes))")
      } catch { Issue.record("\(place): \(error)") }
    }
  }

  @Test func citedSectionsExist() throws {
    var pages: [String: FormatPage] = [:]
    for name in Self.files(in: "docs/reference/formats") { pages[name] = try load(name) }
    for file in Self.files(in: "Sources") + Self.files(in: "Tests") where file.hasSuffix(".swift") {
      // The names in this folder are examples of citations.
      guard !#filePath.hasSuffix(file) else { continue }
      for (name, section) in FormatCitations(try readFile("\(checkout)/\(file)")).found {
        guard let page = pages["docs/reference/formats/\(name)"] else {
          Issue.record("\(file) cites \(name), which is no page")
          continue
        }
        if let section { #expect(page.sections.contains(section), "\(file) cites \(name) §\(section)") }
      }
    }
  }

  @Test(arguments: [
    ("(docs/reference/formats/autobase.md §4.1)", ["autobase.md 4.1"]),
    (
      "Source: docs/reference/formats/hypercore.md §3, §7 to §13.",
      ["hypercore.md 3", "hypercore.md 7", "hypercore.md 13"]
    ),
    ("(docs/reference/formats/autobase.md §10.2–10.3)", ["autobase.md 10.2", "autobase.md 10.3"]),
    (
      "docs/reference/formats/wire.md §2; docs/reference/formats/hypercore.md\n  /// §5.1, and others (§9)",
      ["wire.md 2", "hypercore.md 5.1"]
    ),
    ("see docs/reference/formats/databases.md.", ["databases.md -"]),
  ])
  func citationsAreFound(text: String, citations: [String]) {
    #expect(FormatCitations(Array(text.utf8)).found.map { "\($0.page) \($0.section ?? "-")" } == citations)
  }

  private func load(_ page: String) throws -> FormatPage {
    try FormatPage(String(decoding: readFile("\(checkout)/\(page)"), as: UTF8.self))
  }

  /// Paths of all files below a folder of the checkout.
  static func files(in folder: String) -> [String] {
    guard let directory = opendir("\(checkout)/\(folder)") else { return [] }
    defer { closedir(directory) }
    var paths: [String] = []
    while let entry = readdir(directory) {
      let name = withUnsafeBytes(of: entry.pointee.d_name) {
        String(cString: $0.bindMemory(to: CChar.self).baseAddress!)
      }
      if name.hasPrefix(".") { continue }
      let path = "\(folder)/\(name)"
      paths += Int32(entry.pointee.d_type) == Int32(DT_DIR) ? files(in: path) : [path]
    }
    return paths.sorted()
  }
}
