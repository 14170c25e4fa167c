import Glibc
import TestSupport
import Testing

/// The examples in README and in the pages under docs/ run as a reader would type them, from the root of the checkout.
@Suite struct DocumentTests {
  static let pages = ["README.md", "CONTRIBUTING.md"] + pages(in: "docs", "docs/reference", "docs/internals")

  private static func pages(in folders: String...) -> [String] {
    folders.flatMap { folder in files(in: folder).filter { $0.hasSuffix(".md") }.map { "\(folder)/\($0)" } }
  }

  private func text(of page: String) throws -> String {
    String(decoding: try readFile("\(checkout)/\(page)"), as: UTF8.self)
  }

  @Test(arguments: pages)
  func examplesRunAsWritten(page: String) throws {
    for failure in try PageExamples.failures(of: page) { Issue.record("\(page):\(failure)") }
  }

  @Test(arguments: pages + ["CHANGELOG.md"] + pages(in: "docs/internals/adr", "docs/reference/formats"))
  func linksLeadToFilesAndHeadings(page: String) throws {
    let folder = page.split(separator: "/").dropLast().map { $0 + "/" }.joined()
    // Formulas such as `H[k](x)`, or with spaces in a block, are not links.
    let prose = try text(of: page).replacing(/`[^`\n]*`/, with: "")
    for link in prose.split(separator: "](").dropFirst().map({ $0.prefix { $0 != ")" } })
    where !link.contains("://") && !link.contains(" ") {
      let parts = link.split(separator: "#", omittingEmptySubsequences: false)
      let target = parts[0].isEmpty ? page : folder + parts[0]
      try #require(access("\(checkout)/\(target)", F_OK) == 0, "\(page) links to \(link)")
      guard parts.count > 1 else { continue }
      let anchors = try text(of: target).split(separator: "\n").filter { $0.hasPrefix("#") }.map { heading in
        heading.drop { $0 != " " }.dropFirst().lowercased().replacing(" ", with: "-")
          .filter { $0.isLetter || $0.isNumber || "-_".contains($0) }
      }
      #expect(anchors.contains(String(parts[1])), "\(page) links to \(link)")
    }
  }

  /// Swift code on a page must be a file of the package that `scripts/test-libraries` builds and runs.
  @Test(arguments: pages)
  func codeIsTested(page: String) throws {
    for introduction in try text(of: page).split(separator: "```swift\n", omittingEmptySubsequences: false).dropLast() {
      let paragraph = introduction.split(separator: "\n\n").last ?? ""
      let isBuilt = ["docs/09-swift.md", "docs/reference/swift.md", "docs/classic.md"].contains(page)
      #expect(isBuilt && paragraph.contains(".swift`"), "\(page): \(paragraph)")
    }
  }
}
