import ByteCoding
package import Definitions
import HypercoreCrypto

/// What counting the newest versions of a model must know of each.
///
/// Hub clients send a large folder as several commits, and number them in the first line of the message: `TITLE`,
/// `TITLE (part 2)` …, or for a data set `TITLE (part 00000-of-00002)` …. These *parts* count as one upload.
package struct VersionOutline {
  /// How many other commits may lie between two parts.
  private static let longestGap = 64

  private var time: UInt64 = 0
  private var parent: VersionID?
  /// The hash of the author and the title.
  private var series: Fixed32?
  private var part: UInt64 = 1

  /// - Parameter version: nil for one that cannot be read, which counts as the oldest.
  package init(_ version: ModelVersion?) {
    guard let version else { return }
    var title = version.message.prefix { !$0.isNewline }
    if title.hasSuffix(")"), let start = title.lastIndex(of: "("), title[start...].hasPrefix("(part "),
      case let words = title[start...].dropFirst(6).dropLast().split(separator: "-"),
      words.count == 1 || words.count == 3 && words[1] == "of", let number = UInt64(words[0])
    {
      (title, part) = (title[..<start].dropLast(), number)
    }
    (time, parent) = (version.time, version.parent)
    series = Blake2b.hash([Array("\(version.author)\n\(title)".utf8)])
  }

  /// The versions that belong to none of the newest `count` uploads, the oldest first.
  package static func versions(in all: [VersionID: VersionOutline], beyondNewest count: UInt64) -> [VersionID] {
    // A version's time is always later than its parent's, whatever the publisher's clock shows.
    let ids = all.map { ($1.time, $0) }.sorted(by: <).map(\.1)
    var (firstParts, kept) = ([VersionID: VersionID](), Set<VersionID>())
    for id in ids { firstParts[id] = all[id]?.previousPart(in: all).flatMap { firstParts[$0] } ?? id }
    for id in ids.reversed() where kept.count < count { kept.insert(firstParts[id] ?? id) }
    return ids.filter { !kept.contains(firstParts[$0] ?? $0) }
  }

  /// The nearest ancestor of the same series, if its number is lower. A part that changes no file leaves no version.
  private func previousPart(in all: [VersionID: VersionOutline]) -> VersionID? {
    var next = parent
    for _ in 0...Self.longestGap {
      guard let id = next, let ancestor = all[id] else { break }
      if ancestor.series == series { return ancestor.part < part ? id : nil }
      next = ancestor.parent
    }
    return nil
  }
}

extension VersionTable {
  /// The outlines of the finished versions of a model.
  ///
  /// - Parameter known: an outline that the caller has without reading the version's list of files.
  package func outlines(
    of name: String, known: (VersionID) -> VersionOutline? = { _ in nil }
  ) throws -> [VersionID: VersionOutline] {
    try standings(of: name).filter(\.standing.isFinished).reduce(into: [:]) { all, item in
      all[item.id] =
        try known(item.id)
        ?? VersionOutline(bytes(ofVersion: item.id, name).flatMap { try? ModelVersion(decoding: $0) })
    }
  }
}
