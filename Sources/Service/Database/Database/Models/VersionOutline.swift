import ByteCoding
package import Definitions
import HypercoreCrypto

/// What counting the newest versions of a model must know of each.
///
/// Hub clients send a large folder as several commits, and append a number to the user's message: `TITLE`,
/// `TITLE (part 2)` …, or for a data set `TITLE (part 00000-of-00002)` …. These *parts* count as one upload.
package struct VersionOutline {
  /// How many uploads with the same author and title may be under way at a time.
  private static let overlapCount = 64

  package private(set) var parent: VersionID?
  private var time: UInt64 = 0
  /// The hash of the author and the title.
  private var series: Fixed32?
  /// The same for the parts that follow, if the number is the user's own: `TITLE (part 1) (part 2)`.
  private var subseries: Fixed32?
  private var part: UInt64 = 1

  /// - Parameter version: nil for one that cannot be read, which counts as the oldest.
  package init(_ version: ModelVersion?) {
    guard let version else { return }
    var title = version.message.prefix { !$0.isNewline }
    func hash() -> Fixed32 { Blake2b.hash([Array("\(version.author)\n\(title)".utf8)]) }
    // The message may have several lines, and a description may follow it.
    if let found = version.message.split(whereSeparator: \.isNewline).lazy.compactMap(Self.part(in:)).first {
      part = found.number
      if found.start < title.endIndex { (subseries, title) = (hash(), title[..<found.start]) }
    }
    while title.last == " " { title.removeLast() }
    (parent, time, series) = (version.parent, version.time, hash())
  }

  private static func part(in line: Substring) -> (number: UInt64, start: String.Index)? {
    guard line.hasSuffix(")"), let start = line.lastIndex(of: "("), line[start...].hasPrefix("(part "),
      case let words = line[start...].dropFirst(6).dropLast().split(separator: "-"),
      words.count == 1 || words.count == 3 && words[1] == "of"
    else { return nil }
    return UInt64(words[0]).map { ($0, start) }
  }

  /// Whether this version is a later part of the upload that made `parent`.
  package func continues(_ parent: VersionOutline) -> Bool {
    guard let series else { return false }
    return series == parent.series && part > parent.part || series == parent.subseries && part > 1
  }

  /// The versions that belong to none of the newest `count` uploads, the oldest first.
  package static func versions(in all: [VersionID: VersionOutline], beyondNewest count: UInt64) -> [VersionID] {
    // A version's time is always later than its parent's, whatever the publisher's clock shows.
    let ids = all.map { ($1.time, $0) }.sorted(by: <).map(\.1)
    var (firstParts, kept) = ([VersionID: VersionID](), Set<VersionID>())
    var uploads: [Fixed32: [(first: VersionID, lastPart: UInt64)]] = [:]
    for id in ids {
      guard let series = all[id]?.series, let part = all[id]?.part else { continue }
      // A part that changes no file leaves no version, so numbers may be missing.
      if let index = uploads[series]?.suffix(overlapCount).lastIndex(where: { $0.lastPart < part }) {
        uploads[series]?[index].lastPart = part
        firstParts[id] = uploads[series]?[index].first
      } else {
        uploads[series, default: []].append((id, part))
      }
      if let subseries = all[id]?.subseries { uploads[subseries, default: []].append((firstParts[id] ?? id, 1)) }
    }
    for id in ids.reversed() where kept.count < count { kept.insert(firstParts[id] ?? id) }
    return ids.filter { !kept.contains(firstParts[$0] ?? $0) }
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
      all[item.id] = try known(item.id) ?? outline(of: item.id, name)
    }
  }

  package func outline(of id: VersionID, _ name: String) throws -> VersionOutline {
    VersionOutline(try bytes(ofVersion: id, name).flatMap { try? ModelVersion(decoding: $0) })
  }
}
