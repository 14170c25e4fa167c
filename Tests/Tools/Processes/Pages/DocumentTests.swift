import Glibc
import TestSupport
import Testing

/// The examples in README and in the pages under docs/ run as a reader would type them, from the root of the checkout.
@Suite struct DocumentTests {
  static let pages =
    ["README.md", "CONTRIBUTING.md"] + files(in: "docs").filter { $0.hasSuffix(".md") }.map { "docs/" + $0 }

  @Test(arguments: pages)
  func examplesRunAsWritten(page: String) throws {
    let examples = Transcript(document: String(decoding: try readFile("\(checkout)/\(page)"), as: UTF8.self))
    // The folders that the examples use, with the tools of this build.
    let folder = TemporaryDirectory()
    #expect(symlink(Command.toolFolder, folder.file("bin")) == 0)
    for name in ["examples", "scripts"] { #expect(symlink("\(checkout)/\(name)", folder.file(name)) == 0) }
    for failure in try examples.failures(in: folder) { Issue.record("\(page):\(failure)") }
  }

  @Test(arguments: pages + files(in: "docs/adr").map { "docs/adr/" + $0 })
  func linksLeadToFiles(page: String) throws {
    let text = String(decoding: try readFile("\(checkout)/\(page)"), as: UTF8.self)
    let folder = ([Substring(checkout)] + page.split(separator: "/").dropLast()).joined(separator: "/")
    for part in text.split(separator: "](").dropFirst() {
      let target = part.prefix { $0 != ")" && $0 != "#" }
      guard !target.isEmpty, !target.contains("://") else { continue }
      #expect(access("\(folder)/\(target)", F_OK) == 0, "\(page) links to \(target)")
    }
  }

  /// Swift code on a page must be a file of the package that `scripts/test-libraries` builds and runs.
  @Test(arguments: pages)
  func codeIsTested(page: String) throws {
    let text = String(decoding: try readFile("\(checkout)/\(page)"), as: UTF8.self)
    for introduction in text.split(separator: "```swift\n", omittingEmptySubsequences: false).dropLast() {
      let paragraph = introduction.split(separator: "\n\n").last ?? ""
      #expect(page == "docs/libraries.md" && paragraph.contains(".swift`"), "\(page): \(paragraph)")
    }
  }
}
