import Corestore
import Glibc
import HubProtocol
import Hyperdrive
import SystemPackage
import ToolKit

/// Applies the ``PublicationFilter`` to a folder or a drive, and remembers what the user has to be told.
final class LeftOutFiles {
  /// Gives the size of a file and its first bytes, of which `limit` are enough; nil if there is no such file.
  private typealias Reader = (_ file: DrivePath, _ limit: Int) throws -> (byteCount: UInt64, bytes: [UInt8])?

  private let read: Reader
  private var filter: PublicationFilter
  /// The folders whose `.gitignore` the filter knows.
  private var visited: Set<DrivePath> = []
  private(set) var secrets: [DrivePath] = []
  private var pointers: [DrivePath] = []
  private var caches: Set<DrivePath> = []
  /// The other files that a `.gitignore` names, each with the outermost folder or file that is ignored.
  private var ignored: [(file: DrivePath, place: DrivePath)] = []

  private init(_ exclusions: Exclusions, read: @escaping Reader) {
    (filter, self.read) = (PublicationFilter(inclusion: exclusions.inclusion), read)
    filter.isDataFolder = { folder in
      try StoredData.isDataFolder(folder) { names, limit in
        try read(names.reduce(DrivePath.root) { $0.appending($1.utf8) }, limit)
      }
    }
  }

  /// - Parameter followsLinks: whether a link stands for the file that it points to.
  convenience init(in folder: String, _ exclusions: Exclusions, followsLinks: Bool = false) {
    self.init(exclusions) { file, limit in
      let (path, follows) = (folder + file.description, followsLinks || file.nameText == GitIgnore.fileName)
      let root = try OpenFolder(folder)
      var status = stat()
      guard fstatat(root.descriptor.rawValue, file.relative, &status, follows ? 0 : AT_SYMLINK_NOFOLLOW) == 0 else {
        if [ENOENT, ENOTDIR, ELOOP].contains(errno) { return nil }
        throw ToolError.system("cannot read \(path)", errno)
      }
      // Closing the database of an open store would drop the locks that SQLite holds on it.
      let mayBeOpen =
        file.nameText.hasPrefix(StoredData.databaseName) && OutputGuard.isStore(folder + file.folder.description)
      guard status.isRegular, !mayBeOpen else { return nil }
      let (byteCount, count) = (UInt64(status.st_size), min(limit, status.st_size))
      if count == 0 { return (byteCount, []) }
      do {
        let reader = try FileReader(file.relative, in: root, followsLink: follows)
        return try attempt("cannot read \(path)") { try (byteCount, reader.descriptor.bytes(count)) }
      } catch is VanishedFile { return nil }
    }
  }

  convenience init(in drive: Drive, _ exclusions: Exclusions) {
    self.init(exclusions) { file, limit in
      guard let content = try drive.file(file)?.content, case let byteCount = try content.byteCount(),
        byteCount <= limit, try content.isStored()
      else { return nil }
      return try (byteCount, content.bytes())
    }
  }

  // MARK: Asking

  /// Whether a folder stays out with all that is in it.
  func leavesOut(folder: DrivePath) throws -> Bool {
    guard let depth = try filter(for: folder).cacheDepth(of: folder.names, isFolder: true) else { return false }
    caches.insert(folder.prefix(depth))
    return true
  }

  @discardableResult
  func verdict(on file: DrivePath) throws -> PublicationFilter.Verdict {
    let verdict = try filter(for: file).verdict(onFile: file.names) { try read(file, $0) }
    switch verdict {
    case .publish: try notePointer(file)
    case .secret: secrets.append(file)
    case .cache(let depth): caches.insert(file.prefix(depth))
    case .ignored(let depth): ignored.append((file, file.prefix(depth)))
    }
    return verdict
  }

  func notePointer(_ file: DrivePath) throws {
    guard let byteCount = try read(file, 0)?.byteCount ?? read(file, 1_024)?.byteCount,
      try LFSPointer.isOne(byteCount: byteCount, { _ in try read(file, 1_024)?.bytes ?? [] })
    else { return }
    pointers.append(file)
  }

  /// Whether a file is a secret that nobody has asked for, in a cache or elsewhere.
  func isSecret(_ file: DrivePath) throws -> Bool {
    guard try filter(for: file).isSecret(file.names, content: { try read(file, $0) }) else {
      return false
    }
    secrets.append(file)
    return true
  }

  /// The filter, with the rules of all folders that contain a path.
  private func filter(for path: DrivePath) throws -> PublicationFilter {
    var folder = path.folder
    while !visited.contains(folder) {
      if let text = try read(folder.appending(GitIgnore.fileName.utf8), .max)?.bytes {
        filter.gitIgnore.add(text, in: folder.names)
      }
      visited.insert(folder)
      folder = folder.folder
    }
    return filter
  }

  // MARK: Telling

  /// Names the secrets and the caches.
  ///
  /// - Parameters:
  ///   - deed: what happens to those files.
  ///   - isPublishing: whether readers will miss the files, so that even --quiet does not hide the secrets.
  func tell(_ deed: String, isPublishing: Bool = false) {
    if let first = secrets.min() {
      let text =
        "\(deed) files that look like secrets: \(secrets.listed(atMost: 20)); "
        + "pass --include \(first.pattern) to include such a file"
      if isPublishing { Messages.warningDespiteQuiet(text) } else { Messages.note(text) }
    }
    if !caches.isEmpty { Messages.note("\(deed) caches that a .gitignore names: \(caches.listed())") }
  }

  func refusePointers() throws(ToolError) {
    guard !pointers.isEmpty else { return }
    throw ToolError(
      .refused,
      "nothing was published, because these files are git-lfs pointers, not the real contents: \(pointers.listed())",
      hints: [LFSPointer.remedy, "or pass --force to publish the pointers as they are"])
  }

  /// Refuses the files that a `.gitignore` names and no option decides on. People ignore both their passwords and
  /// their weights, so neither publishing nor skipping such files is safe.
  ///
  /// - Parameter published: the files that the version gets.
  func refuseIgnored(beside published: some Sequence<DrivePath>) throws(ToolError) {
    guard !ignored.isEmpty else { return }
    // Excluding a folder would also drop the files that the user has included from it.
    let needed = Set(published.flatMap { sequence(first: $0.folder) { $0 == .root ? nil : $0.folder } })
    let places = Set(ignored.map { needed.contains($0.place) ? $0.file : $0.place }).sorted()
    throw ToolError(
      .refused, "nothing was published, because a .gitignore names \(places.listed(atMost: 20))",
      hint: "decide for each with an option: --include \(places[0].pattern) publishes it, and "
        + "--exclude \(places[0].pattern) leaves it out")
  }
}

extension DrivePath {
  var names: [String] { parts.map(\.text) }

  /// A word for the shell that makes --include or --exclude match this path alone.
  var pattern: String { SafeText.word(description) }

  fileprivate func prefix(_ depth: Int) -> DrivePath { parts.prefix(depth).reduce(.root) { $0.appending($1) } }
}

extension Collection<DrivePath> {
  /// The first paths, for a message.
  func listed(atMost limit: Int = 5) -> String {
    sorted().prefix(limit).map { "\($0)" }.joined(separator: ", ") + (count > limit ? " and \(count - limit) more" : "")
  }
}
