/// Decides which files stay out of a model's version, for `hc-drive` and for the hub's uploads. A path is a list of
/// names. Mirrors have no filter, since they copy what their upstream has.
///
/// | file | verdict | is published if |
/// |---|---|---|
/// | a cache that a `.gitignore` names | `cache` | the user includes the cache, or the file in it |
/// | a ``KnownSecret``, or ``StoredData`` | `secret` | the user, or a `!` line, asks for the file itself, with a pattern that is no catch-all |
/// | any other that a `.gitignore` names | `ignored` | the user includes the file, or a folder that contains it |
///
/// So whoever includes an ignored folder for its weights does not publish the `.env` beside them.
package struct PublicationFilter {
  /// `depth` is the number of names in the part of the path that is the cache, or that is ignored.
  package enum Verdict: Equatable {
    case publish, secret
    case cache(depth: Int)
    case ignored(depth: Int)
  }

  /// How the user's own patterns ask for a file or folder.
  package enum Inclusion { case none, catchAll, byName }

  /// Programs make these again by themselves, and keep no weights in them.
  private static let cacheNames: Set = [
    "__pycache__", ".ipynb_checkpoints", ".pytest_cache", ".mypy_cache", ".ruff_cache", ".hypothesis", ".tox", ".nox",
    ".venv", "venv", "node_modules", "Thumbs.db",
  ]
  private static let cacheEndings = [".pyc", ".pyo", ".egg-info"]

  package var gitIgnore: GitIgnore
  /// Whether a folder is a store or a repository of snapshots.
  package var isDataFolder: ([String]) throws -> Bool = { _ in false }
  private let inclusion: (_ path: [String], _ isFolder: Bool) -> Inclusion

  package init(
    _ gitIgnore: GitIgnore = GitIgnore(),
    inclusion: @escaping (_ path: [String], _ isFolder: Bool) -> Inclusion = { _, _ in .none }
  ) {
    (self.gitIgnore, self.inclusion) = (gitIgnore, inclusion)
  }

  package func verdict(onFile path: [String], content: KnownSecret.Content) throws -> Verdict {
    if let depth = cacheDepth(of: path, isFolder: false) { return .cache(depth: depth) }
    if try isSecret(path, content: content) { return .secret }
    guard let depth = gitIgnore.ignoredDepth(of: path), !isIncluded(path, from: 1, isFolder: false) else {
      return .publish
    }
    return .ignored(depth: depth)
  }

  /// Whether a file is a secret that nobody has asked for.
  package func isSecret(_ path: [String], content: KnownSecret.Content) throws -> Bool {
    try
      (KnownSecret.isName(path) || StoredData.possibleOwners(of: path).contains(where: isDataFolder)
      || StoredData.isLargeFile(path, content: content) || KnownSecret.isContent(content))
      && inclusion(path, false) != .byName && !gitIgnore.asksFor(path)
  }

  /// The number of names up to the cache that stays out and contains a path; nil if there is no such cache.
  ///
  /// A cache need not be ignored as a whole: pytest and others put a `.gitignore` with `*` into their own folders.
  package func cacheDepth(of path: [String], isFolder: Bool) -> Int? {
    guard
      let index = path.firstIndex(where: {
        Self.cacheNames.contains($0) || Self.cacheEndings.contains(where: $0.hasSuffix)
      }),
      gitIgnore.ignoredDepth(of: path, isFolder: isFolder) != nil,
      !isIncluded(path, from: index + 1, isFolder: isFolder)
    else { return nil }
    return index + 1
  }

  /// Whether the user includes a path, or one of its folders that has at least `depth` names.
  private func isIncluded(_ path: [String], from depth: Int, isFolder: Bool) -> Bool {
    (depth...path.count).contains { inclusion(Array(path[..<$0]), isFolder || $0 < path.count) != .none }
  }
}
