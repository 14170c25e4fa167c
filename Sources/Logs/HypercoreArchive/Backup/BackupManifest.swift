public import ByteCoding
internal import Corestore
public import JSON

/// The first file of a backup, `manifest.json`, which lists its contents.
public struct BackupManifest: Sendable, Equatable {
  /// Identifies the file as a backup.
  public static let format = "hypertools-backup"
  /// Identifies a snapshot of a ``Repository``, which earlier programs must not take for a whole backup.
  static let snapshotFormat = "hypertools-snapshot"
  /// The version that this program writes, unless the backup has files of the store's folder `files`.
  public static let version = 1
  /// The version of a backup with such files, which earlier programs would not restore.
  static let versionWithFiles = 2
  /// The same for files of the folder `programs`.
  static let versionWithPrograms = 3
  /// The same for a snapshot with packs. Earlier programs delete no file of a repository while it has such a snapshot.
  static let versionWithPacks = 4
  static let programFolder = "programs"
  static let fileName = "manifest.json"
  static let maximumSize: UInt64 = 64 << 20

  public struct Log: Sendable, Equatable {
    public var key: Fixed32
    public var length: UInt64
    /// The number of truncations.
    public var fork: UInt64
    public var treeHash: Fixed32
  }

  public struct File: Sendable, Equatable {
    /// `store.db`, or a name in `files/`, `programs/` or `secrets/`.
    public var name: String
    public var size: UInt64
    /// BLAKE2b-256 of its content.
    public var hash: Fixed32

    var isSecret: Bool { name.hasPrefix(SecretDirectory.name + "/") }
    /// The name in the folder `programs`.
    var program: String? {
      let parts = name.split(separator: "/", omittingEmptySubsequences: false)
      return parts.count == 2 && parts[0] == programFolder && isProgram(parts[1]) ? String(parts[1]) : nil
    }
    /// The SHA-256 that the name of a file in `files/` promises.
    var contentHash: Fixed32? { PinnedFile.hash(inName: name) }
  }

  /// Milliseconds since 1970.
  public var created: UInt64
  /// The program that wrote the backup.
  public var software: String
  /// The key of the registry; nil when there is none.
  public var base: Fixed32?
  /// The key of the node's own log.
  public var local: Fixed32?
  /// The public key of the node's server.
  public var server: Fixed32?
  public var logs: [Log]
  /// The files after the manifest, in their order.
  public var files: [File]
  /// The options with which the node ran, as words of a command line; nil if they are not known.
  package var options: [String]?
  /// Nil unless the archive is a snapshot of a ``Repository``.
  package var snapshot: SnapshotFacts?

  public var hasSecrets: Bool { files.contains(where: \.isSecret) }
  public var localLog: Log? { logs.first { $0.key == local } }

  /// The files with contents of drives.
  package var contents: [File] { files.filter { $0.contentHash != nil } }
  /// The same files, whether the archive has them or its repository.
  package var largeFiles: [LargeFile] {
    files.compactMap { LargeFile(name: $0.name, size: $0.size) } + (snapshot?.files ?? [])
  }
  package var programs: [String] { files.compactMap(\.program) }
  package var databaseSize: UInt64 { files.first?.size ?? 0 }
  /// The bytes that a restored store takes.
  package var storeSize: UInt64 {
    let sizes = files.filter { !$0.isSecret }.map(\.size) + (snapshot?.files ?? []).map(\.size)
    return UInt64(clamping: sizes.reduce(UInt128(0)) { $0 + UInt128($1) })
  }

  static let storeName = "store.db"
}

extension BackupManifest {
  /// The oldest version that holds the backup.
  private var leastVersion: Int {
    if snapshot?.packs.isEmpty == false { return Self.versionWithPacks }
    return !programs.isEmpty ? Self.versionWithPrograms : contents.isEmpty ? Self.version : Self.versionWithFiles
  }

  public var json: JSON {
    var object = JSONObject([
      ("format", .string(snapshot == nil ? Self.format : Self.snapshotFormat)),
      ("version", .integer(Int64(leastVersion))),
      ("created", .integer(Int64(clamping: created))), ("software", .string(software)),
    ])
    object["baseKey"] = base.map { .string($0.description) } ?? .null
    object["localKey"] = local.map { .string($0.description) } ?? .null
    object["serverKey"] = server.map { .string($0.description) }
    object["options"] = options.map { .array($0.map { .string($0) }) }
    object["logs"] = .array(
      logs.map {
        [
          "key": .string($0.key.description), "length": .integer(Int64(clamping: $0.length)),
          "fork": .integer(Int64(clamping: $0.fork)),
          "treeHash": .string($0.treeHash.description),
        ]
      })
    object["files"] = .array(
      files.map {
        ["name": .string($0.name), "size": .integer(Int64(clamping: $0.size)), "hash": .string($0.hash.description)]
      })
    object["snapshot"] = snapshot?.json
    return .object(object)
  }

  /// Reads a manifest.
  ///
  /// - Throws: ``BackupError/notABackup(detail:)``, ``BackupError/newer(found:supported:)``.
  package init(_ bytes: [UInt8]) throws(BackupError) {
    func bad(_ what: String) -> BackupError { .notABackup(detail: "its manifest has no \(what)") }
    guard let json = try? JSON(parsing: bytes), [Self.format, Self.snapshotFormat].contains(json["format"]?.string),
      let version = json["version"]?.integer
    else { throw .notABackup(detail: "it has no valid backup manifest") }
    let isSnapshot = json["format"]?.string == Self.snapshotFormat
    let newest = isSnapshot ? Self.versionWithPacks : Self.versionWithPrograms
    guard version <= newest else { throw .newer(found: Int(version), supported: newest) }
    func key(_ json: JSON?) -> Fixed32? { (json?.string).flatMap { Hex.decode($0) }.flatMap { Fixed32($0) } }
    guard let created = json["created"]?.unsigned else { throw bad("time") }
    self.created = created
    software = json["software"]?.string ?? ""
    base = key(json["baseKey"])
    local = key(json["localKey"])
    server = key(json["serverKey"])
    // A restore does not need the options, so options in another form do not prevent it.
    if let words = json["options"]?.array, words.allSatisfy({ $0.string != nil }) {
      options = words.compactMap(\.string)
    }
    logs = []
    for log in json["logs"]?.array ?? [] {
      guard let core = key(log["key"]), let length = log["length"]?.unsigned, let fork = log["fork"]?.unsigned,
        let hash = key(log["treeHash"])
      else { throw bad("valid list of logs") }
      logs.append(Log(key: core, length: length, fork: fork, treeHash: hash))
    }
    files = []
    var names: Set<String> = []
    for file in json["files"]?.array ?? [] {
      guard let name = file["name"]?.string, let size = file["size"]?.unsigned, let hash = key(file["hash"]) else {
        throw bad("valid list of files")
      }
      let secret = name.hasPrefix("secrets/") ? name.dropFirst("secrets/".count) : ""
      let file = File(name: name, size: size, hash: hash)
      let isCarried =
        version >= Self.versionWithFiles && file.contentHash != nil
        || version >= Self.versionWithPrograms && file.program != nil
      guard
        name == Self.storeName || isCarried || (!secret.isEmpty && secret.utf8.allSatisfy(Self.isPlain) && size <= 64),
        names.insert(name).inserted
      else { throw bad("valid list of files (the item \(name) is invalid or repeated)") }
      files.append(file)
    }
    guard files.first?.name == Self.storeName else { throw bad("database") }
    guard isSnapshot else { return }
    snapshot = SnapshotFacts(json["snapshot"])
    if snapshot == nil { throw bad("valid list of large files") }
  }

  /// Whether a file of the folder `programs` can be carried. With that of the folder, its name must fit a header of tar.
  static func isProgram(_ name: some StringProtocol) -> Bool {
    (1...90).contains(name.utf8.count) && name.first != "." && name.utf8.allSatisfy { (0x21...0x7e).contains($0) }
  }

  /// Whether the name of a secret may contain this byte.
  static func isPlain(_ byte: UInt8) -> Bool {
    (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
  }
}
