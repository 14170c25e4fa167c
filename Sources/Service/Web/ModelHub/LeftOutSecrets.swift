import HTTP
import HubProtocol
import Hyperdrive
import Registry

/// The secrets that a request would have put into a model, and what their uploader is told.
struct LeftOutSecrets {
  private let model: String
  private(set) var paths: [String] = []

  init(of model: String) { self.model = model }

  /// The filter for an upload. Only the `.gitignore` at the root of the model counts, because clients send no other
  /// before they upload.
  ///
  /// - Parameter byteCount: the size of that `.gitignore`. It is limited, since each path is compared with each rule.
  static func filter(byteCount: UInt64, gitIgnore: () throws -> [UInt8]) throws -> PublicationFilter {
    if byteCount > 128 << 10 { throw HubError.tooLarge(".gitignore exceeds the limit of 128 KiB") }
    var filter = PublicationFilter()
    if byteCount > 0 { filter.gitIgnore.add(try gitIgnore()) }
    return filter
  }

  /// Whether a file stays out.
  mutating func leavesOut(_ path: String, _ filter: PublicationFilter, content: KnownSecret.Content) throws -> Bool {
    let isSecret = try filter.isSecret(PathPattern.names(path), content: content)
    if isSecret { paths.append(path) }
    return isSecret
  }

  /// Warns the uploader, and the node's operator too, since old clients print no warnings. Returns false if no file
  /// stays out.
  ///
  /// - Parameter others: further warnings for the uploader. A response has only one header for them all.
  @discardableResult
  func tell(
    _ request: HubRequest, earlier: [ModelVersion.File], beside others: [String] = [], log: (String) -> Void
  ) -> Bool {
    guard let text = warning(earlier: earlier) else { return false }
    // The topic has the first paths, so that a client also prints the warning for its next batch of files.
    request.warn(([text] + others).joined(separator: ". "), topicLength: 200)
    log(text)
    return true
  }

  /// The text for the uploader; nil if no file stays out. A header has room for only a few paths.
  ///
  /// - Parameter earlier: the files that the branch has from earlier commits.
  func warning(earlier: [ModelVersion.File]) -> String? {
    guard let first = paths.first else { return nil }
    func listed(_ paths: [String]) -> String {
      let shown = paths.map { RequestTarget.encode($0, keeping: "/") }
      var room = 200
      let count = max(
        1,
        shown.prefix {
          room -= $0.utf8.count + 2; return room > 0
        }.count)
      return shown.prefix(count).joined(separator: ", ")
        + (count < paths.count ? " and \(paths.count - count) more" : "")
    }
    let (all, example) = (Set(paths), first.utf8.allSatisfy { 32..<127 ~= $0 } && first.count < 80 ? first : "PATH")
    let kept = earlier.map(\.path).filter(all.contains)
    return "left out of \(HubName.id(of: model)), because they look like secrets: \(listed(paths)). "
      + "To upload such a file, add a line such as !\(example) to the .gitignore at the root of the repository"
      + (kept.isEmpty ? "" : ". Readers can still download what an earlier commit has put at \(listed(kept))")
  }
}
