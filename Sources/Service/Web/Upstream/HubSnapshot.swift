import ByteCoding
package import HubProtocol
package import JSON
package import Registry
package import RegistryNode

/// One commit of an upstream: what it says of the model, and the list of all files (docs/reference/formats/models.md §6).
package struct HubSnapshot: Sendable {
  static let maximumFileCount = 100_000
  package static let maximumByteCount: UInt64 = 64 << 20
  static let tooLong = UpstreamFailure.wrong(
    "sent a list that exceeds 100,000 files, 1,000 pages or 64 MiB, or that never ends")

  /// The entry for which it was fetched, and the address of that at the upstream.
  package let name, source: String
  /// When it was fetched, in milliseconds since 1970.
  package let time: UInt64
  package let information: JSONObject
  package let list: FileList
  /// The tags of contents of which a client may have got wrong bytes.
  package var doubted: Set<String> = []
  /// The files with an ``obstacle(toStoring:)``.
  package let unstorableFiles: [FileList.File]
  private let positions: [ExactText: Int]

  /// The commit's id for clients and for the upstream.
  package var id: GitID { list.id }
  /// The commit's id within the registry.
  package var commit: VersionID { id.key }
  package var isRestricted: Bool { Self.isRestricted(information) }

  package var storableFiles: [FileList.File] {
    unstorableFiles.isEmpty ? list.files : list.files.filter { [others = Set(unstorableFiles)] in !others.contains($0) }
  }

  package subscript(path: String) -> FileList.File? { positions[path].map { list.files[$0] } }

  static func isRestricted(_ information: JSONObject) -> Bool {
    ["gated", "private"].contains { ![nil, .null, false].contains(information[$0]) }
  }

  init(
    name: String, source: String, id: GitID, time: UInt64, information: JSONObject, files: [FileList.File]
  ) throws {
    guard files.count <= Self.maximumFileCount else { throw Self.tooLong }
    (self.name, self.source, self.time) = (name, source, time)
    // A client that hears of Xet asks for a download that no node gives.
    self.information = JSONObject(
      information.filter { $0.key != "siblings" && !$0.key.lowercased().hasPrefix("xet") }.map { ($0.key, $0.value) })
    list = FileList(id: id, files: files.sorted { ExactText($0.path) < ExactText($1.path) })
    unstorableFiles = list.files.filter { Self.obstacle(toStoring: $0.path) != nil }
    positions = try Dictionary(list.files.enumerated().map { (ExactText($1.path), $0) }) { [list] first, _ in
      throw UpstreamFailure.wrong("lists \(list.files[first].path) twice")
    }
    if let both = Commit.folders(of: positions.keys).first(where: { [positions] in positions[$0] != nil }) {
      throw UpstreamFailure.wrong("lists \(both.text) as a file and as a folder")
    }
    var sizes: [String: UInt64] = [:]
    if let odd = files.first(where: { sizes.updateValue($0.byteCount, forKey: $0.tag) ?? $0.byteCount != $0.byteCount })
    {
      throw UpstreamFailure.wrong("lists two different sizes for the content of \(odd.path)")
    }
    guard encoded().count <= Self.maximumByteCount / 2 else { throw Self.tooLong }
  }

  /// Why no version can have a file at a path. Such a file is listed and served, but fetched each time.
  package static func obstacle(toStoring path: String) -> UpstreamFailure? {
    do throws(HubError) { try Commit.check(path: path) } catch {
      return .wrong("lists a file that cannot be stored: \(error.text)")
    }
    return path.prefix { $0 != "/" } == Mirror.listPath
      ? .wrong("lists the path \(Mirror.listPath), which is reserved for a mirror's own list of files") : nil
  }

  /// Whether git could have a path.
  static func isRelative(_ path: String) -> Bool {
    Array(path.utf8).split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).allSatisfy { part in
      !part.isEmpty && !part.contains(0)
        && (part.first != UInt8(ascii: ".")
          || ![".", "..", ".git"].contains(String(decoding: part, as: UTF8.self).lowercased()))
    }
  }

  package static func escapesOnWindows(_ path: String) -> Bool {
    guard path.utf8.contains(UInt8(ascii: "\\")) else { return false }
    let parts = path.utf8.split(omittingEmptySubsequences: false) { #"/\"#.utf8.contains($0) }
      .map { String(decoding: $0, as: UTF8.self).lowercased() }
    return parts[0].isEmpty || parts[0].utf8.contains(UInt8(ascii: ":"))
      || parts.contains { ["..", ".git"].contains($0) }
  }

  /// Reads a page of a tree.
  static func files(in tree: JSON?) throws -> [FileList.File] {
    guard let items = tree?.array else { throw UpstreamFailure.wrong("did not send a valid list of files") }
    return try items.filter { $0["type"] != "directory" }.map { item in
      let path = item["path"]?.string ?? ""
      if !isRelative(path), let obstacle = obstacle(toStoring: path) { throw obstacle }
      let large = item["lfs"].flatMap { $0.isNull ? nil : $0 }
      guard item["type"] == "file", let digits = item["oid"]?.string,
        let id = GitID(text: digits + (item[idRestField]?.string ?? "")),
        let size = (large?["size"] ?? item["size"])?.unsigned, size < 1 << 50
      else { throw UpstreamFailure.wrong("lists \(path) without its kind, size or id") }
      return FileList.File(
        path: path, byteCount: size, content: try content(of: path, id, large, item["xetHash"]?.string))
    }
  }

  /// - Parameter large: the field `lfs` of the file's item.
  private static func content(
    of path: String, _ id: GitID, _ large: JSON?, _ xetHash: String?
  ) throws -> FileList.File.Content {
    let digits = large?["oid"]?.string
    // So the public hub shows a gated model to those who may not read it.
    if (digits ?? xetHash)?.hasPrefix("*") == true {
      throw UpstreamFailure.gated(
        "hides the hash of \(path) until you accept the licence; accept it "
          + "with the account whose token is in --upstream-token")
    }
    if digits == nil, xetHash != nil { return .xet(gitID: id) }
    guard let large else { return .small(gitID: id) }
    guard let hash = try? Fixed32(sha256: digits) else {
      throw UpstreamFailure.wrong("lists \(path) without its SHA-256")
    }
    return .large(hash, gitID: id, pointerSize: large["pointerSize"]?.unsigned ?? 0)
  }

  // MARK: In the registry

  /// A stored item has 40 digits in its id, and the other digits of a long id in this field.
  private static let idRestField = "oidRest"

  private static func storedItem(of file: FileList.File) -> JSON {
    var item = file.item
    if let id = file.gitID, id.isLong {
      item["oid"] = .string("\(id.key)")
      item[idRestField] = .string(Hex.encode(Array(id.bytes.dropFirst(VersionID.byteCount))))
    }
    return .object(item)
  }

  /// Nil for a file that only has the name of a mirror's list.
  package init?(decoding bytes: [UInt8]) {
    guard let json = try? JSON(parsing: bytes), let name = json["name"]?.string, let source = json["source"]?.string,
      let commit = json["commit"]?.string.flatMap({ VersionID(text: $0) }), let time = json["time"]?.unsigned,
      let information = json["information"]?.object
    else { return nil }
    let whole = information["sha"]?.string.flatMap { GitID(text: $0) }
    let id = whole.flatMap { $0.key == commit ? $0 : nil } ?? GitID(commit)
    try? self.init(
      name: name, source: source, id: id, time: time, information: information,
      files: Self.files(in: json["files"]) + Self.files(in: json["unstorable"] ?? []))
    doubted = Set(json["doubted"]?.array?.compactMap(\.string) ?? [])
  }

  package func encoded() -> [UInt8] {
    let json: JSON = [
      "name": .string(name), "source": .string(source), "commit": .string("\(commit)"), "time": .count(time),
      "information": .object(information), "files": .array(storableFiles.map(Self.storedItem)),
      "unstorable": .array(unstorableFiles.map(Self.storedItem)),
      "doubted": .array(doubted.sorted().map { .string($0) }),
    ]
    return json.utf8() + [10]
  }

  /// How to publish a version of it.
  ///
  /// - Parameter revisions: by which the upstream was asked for it. Those that can become branches do.
  package func publishing(as revisions: some Sequence<String>) -> Publication.Options {
    var options = Publication.Options()
    options.branch = Mirror.branch(of: commit)
    options.upstreamNames = revisions.filter { isBranch($0) }
    return options
  }

  package func isBranch(_ revision: String) -> Bool {
    ModelOperation.flaw(ofRef: revision) == nil && !Mirror.isReserved(revision) && !isNamed(by: revision)
  }

  /// Whether a revision is its id, or the beginning of that.
  package func isNamed(by revision: String) -> Bool {
    revision.count >= 5 && id.begins(with: revision)
  }

  /// - Parameter version: has the list, and some of the files.
  package func message(for version: ModelVersion) -> String {
    Mirror.message(source, id, keeping: version.files.count - 1, of: list.files.count)
  }
}
