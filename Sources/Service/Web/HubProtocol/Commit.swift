package import ByteCoding
import CompactEncoding
package import Definitions
import Hyperdrive
package import JSON

/// The changes that a client sends as lines of JSON, and the files that follow from them.
package struct Commit {
  package static let maximumLineByteCount = 4 << 20
  /// Files above this size come before the commit, and not in it.
  package static let inlineByteCount: UInt64 = 64 << 10
  private static let maximumMessageByteCount = 64 << 10
  /// Enough to replace every file of the largest version.
  private static let maximumPathsByteCount = 2 * ModelVersion.maximumSize

  private enum Change {
    case put(Fixed32)
    case deleteFile, deleteFolder
  }

  package private(set) var message = ""
  /// The beginning of the id that the branch must have.
  package private(set) var parent: String?
  private var changes: [(path: String, change: Change)] = []
  private var (line, hasHeader, pathsByteCount) = ([UInt8](), false, 0)

  package init() {}

  /// The first one of a model, with files that have the form of a line `file`.
  package init(creating files: [JSON], keep: ([UInt8]) throws -> Fixed32) throws {
    (hasHeader, message) = (true, "Create the model")
    for file in files { try read((["key": "file", "value": file] as JSON).utf8() + [10], keep: keep) }
  }

  /// The contents that it names.
  package var hashes: Set<Fixed32> {
    Set(additions.map(\.hash))
  }

  /// The files that it adds or replaces, in the order of the request.
  package var additions: [(path: String, hash: Fixed32)] {
    changes.compactMap { if case .put(let hash) = $0.change { ($0.path, hash) } else { nil } }
  }

  package var isEmpty: Bool { changes.isEmpty }

  /// Whether it deletes this very file.
  package func deletes(_ path: String) -> Bool {
    changes.contains { if case .deleteFile = $0.change { $0.path.isExactly(path) } else { false } }
  }

  /// The same commit, except that it adds none of these files.
  package func without(_ paths: [String]) -> Commit {
    let paths = Set(paths.map { ExactText($0) })
    var commit = self
    commit.changes.removeAll { if case .put = $0.change { paths.contains(ExactText($0.path)) } else { false } }
    return commit
  }

  // MARK: Reading

  /// Takes the next bytes of the request.
  ///
  /// - Parameter keep: stores a content that has come with them, and returns its SHA-256.
  package mutating func read(_ bytes: some Collection<UInt8>, keep: ([UInt8]) throws -> Fixed32) throws {
    for (position, piece) in bytes.split(separator: 10, omittingEmptySubsequences: false).enumerated() {
      if position > 0 { try endLine(keep) }
      guard line.count + piece.count <= Self.maximumLineByteCount else {
        throw HubError.tooLarge(
          "a line of the commit request exceeds the limit of 4 MiB; send large files by LFS or Xet")
      }
      line += piece
    }
  }

  package mutating func end(keep: ([UInt8]) throws -> Fixed32) throws {
    try endLine(keep)
    guard hasHeader else { throw HubError.bad("a commit request must begin with a header line") }
  }

  private mutating func endLine(_ keep: ([UInt8]) throws -> Fixed32) throws {
    let text = exchange(&line, with: [])
    guard text.contains(where: { $0 > 32 }) else { return }
    guard let json = try? JSON(parsing: text), let key = json["key"]?.string, let value = json["value"] else {
      throw HubError.bad("each line of a commit request must be a JSON object with the fields \"key\" and \"value\"")
    }
    guard hasHeader != (key == "header") else {
      throw HubError.bad("a commit request must have exactly one header, in its first line")
    }
    guard hasHeader else { return try read(header: value) }
    var path = value["path"]?.string ?? ""
    if key == "deletedFolder", path.utf8.last == UInt8(ascii: "/") { path = String(path.unicodeScalars.dropLast()) }
    pathsByteCount += path.utf8.count + 35
    guard pathsByteCount <= Self.maximumPathsByteCount else { throw HubError.tooLarge(Self.tooMany) }
    if !key.hasPrefix("deleted") { try Self.check(path: path) }
    switch key {
    case "file":
      guard value["encoding"] == "base64", let content = value["content"]?.string.flatMap(Base64.decode) else {
        throw HubError.bad("the content of \(path) is not in base64")
      }
      changes.append((path, .put(try keep(content))))
    case "lfsFile": changes.append((path, .put(try Fixed32(sha256: value["oid"]?.string))))
    case "deletedFile": changes.append((path, .deleteFile))
    case "deletedFolder": changes.append((path, .deleteFolder))
    default:
      throw HubError.bad(
        "a line of the commit request has an unsupported value in the field \"key\": \(key.prefix(40))")
    }
  }

  private static let tooMany =
    "too many files: a version can have about 12,000 files (1 MiB of paths and hashes); pack small files into "
    + "Parquet files or archives. The commits that this upload has already made remain on the branch"

  private mutating func read(header: JSON) throws(HubError) {
    hasHeader = true
    for (name, value) in header.object ?? JSONObject()
    where !["summary", "description", "parentCommit"].contains(name) && ![.null, false, ""].contains(value) {
      throw .unsupported("the field \(name.prefix(40)) of a commit's header")
    }
    message = ["summary", "description"].compactMap { header[$0]?.string }.filter { !$0.isEmpty }.joined(
      separator: "\n\n")
    guard message.utf8.count <= Self.maximumMessageByteCount else {
      throw .tooLarge("the commit message exceeds the limit of 64 KiB")
    }
    guard let id = header["parentCommit"], !id.isNull else { return }
    guard let text = id.string, (5...40).contains(text.utf8.count), text.allSatisfy(\.isHexDigit) else {
      throw .bad("parentCommit must be a commit id of 5 to 40 hex digits")
    }
    parent = text.lowercased()
  }

  /// Refuses a path that readers could not write, or that would change what their other programs do.
  package static func check(path: String) throws(HubError) {
    let parts = path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self).lowercased() }
    let problem =
      path.utf8.count > 1024
      ? "it has more than 1024 bytes"
      : path.utf8.contains { $0 < 32 || $0 == 127 || $0 == UInt8(ascii: "\\") }
        ? "it has a backslash or a control character"
        : parts.contains { $0 == ".git" || $0.hasPrefix(".hc-drive.part") }
          ? "it uses a name that is reserved for git or hc-drive"
          : DrivePath(unchecked: Array("/\(path)".utf8)).diskProblem
    if let problem { throw .bad("invalid file path \(path.prefix(200)): \(problem)") }
  }

  // MARK: Applying

  /// The files after the changes, in the order of their paths.
  ///
  /// - Parameter size: that of a content which the server has; nil for any other.
  package func apply(to old: [ModelVersion.File], size: (Fixed32) throws -> UInt64?) throws -> [ModelVersion.File] {
    var files = Dictionary(old.map { (ExactText($0.path), $0) }) { first, _ in first }
    // Clients delete a file and then add it, or its folder, in any order.
    let deletions = changes.filter { if case .put = $0.change { false } else { true } }
    let folders = Self.folders(of: files.keys)
    for (path, change) in deletions {
      let isThere = if case .deleteFile = change { files[path] != nil } else { folders.contains(path) }
      guard isThere else { throw HubError.noFile(path, in: nil) }
    }
    let gone = Set(deletions.map { ExactText($0.path) })
    let before = files
    files = files.filter { !gone.contains($0.key) && gone.isDisjoint(with: Self.folders(of: [$0.key])) }
    for case (let path, .put(let hash)) in changes {
      guard let size = try size(hash) else {
        throw HubError.bad(
          "the content of \(path) was not uploaded to this node, or the upload has expired; upload the file again")
      }
      // The protocol has no modes.
      let kind: ModelVersion.File.Kind = before[path]?.kind == .executable ? .executable : .plain
      files[path] = ModelVersion.File(path: path, kind: kind, byteCount: size, hash: hash)
    }
    if let both = Self.folders(of: files.keys).intersection(files.keys).min() {
      throw HubError.bad("after this commit, \(both.text) would be both a file and a folder")
    }
    guard files.keys.reduce(0, { $0 + $1.text.utf8.count + 35 }) < ModelVersion.maximumSize else {
      throw HubError.tooLarge(Self.tooMany)
    }
    return files.sorted { $0.key < $1.key }.map(\.value)
  }

  package static func folders(of paths: some Sequence<ExactText>) -> Set<ExactText> {
    var folders: Set<ExactText> = []
    for path in paths {
      let bytes = Array(path.text.utf8)
      for end in bytes.indices.reversed() where bytes[end] == UInt8(ascii: "/") {
        guard folders.insert(ExactText(String(decoding: bytes[..<end], as: UTF8.self))).inserted else { break }
      }
    }
    return folders
  }
}

extension Fixed32 {
  package init(sha256 text: String?) throws(HubError) {
    guard let hash = text.flatMap({ Hex.decode($0) }).flatMap({ Fixed32($0) }) else {
      throw .bad("a SHA-256 hash must have 64 hex digits")
    }
    self = hash
  }
}
