import ByteCoding
import CompactEncoding
import Corestore
import HTTP
import HubProtocol
import HypercoreCrypto
import Hyperdrive
import JSON
import Models
import Registry
import RegistryNode
import SystemPackage

/// Takes the large files of a commit, by LFS or by Xet. Nothing here changes the registry.
struct UploadHandler {
  static let xetSpace = "an upload by Xet needs twice its size on disk until it is committed"

  private let request: HubRequest
  private let readerPool: StoreReaderPool
  private let uploads: Uploads
  private let presignedURLs: PresignedURLs

  init(_ request: HubRequest, _ readerPool: StoreReaderPool, _ uploads: Uploads, _ presignedURLs: PresignedURLs) {
    (self.request, self.readerPool, self.uploads, self.presignedURLs) = (request, readerPool, uploads, presignedURLs)
  }

  /// Tells a client which files to upload, and how. Invalid paths, and a lack of space or of members that keep files,
  /// are refused before any upload.
  func preupload(_ name: String, _ branch: String) throws {
    let body = try request.json()
    let files = body["files"]?.array ?? []
    let listing = try readerPool.read(name, branch) {
      try readerPool.listing(name, CommitHandler.head(of: branch, name, $0, for: request), $0)
    }
    let present = Dictionary(listing.files.map { (ExactText($0.path), $0) }) { first, _ in first }
    let (sent, stored) = (body["gitIgnore"]?.string.map { Array($0.utf8) }, present[GitIgnore.fileName])
    var filter = try LeftOutSecrets.filter(byteCount: sent.map { UInt64($0.count) } ?? stored?.byteCount ?? 0) {
      try sent ?? stored.map(VersionFiles(listing.version, readerPool).bytes) ?? []
    }
    let shown = try files.compactMap { file -> [String]? in
      guard let path = file["path"]?.string, path.utf8.count <= 1_024 else { return nil }
      return try StoredData.folder(shownBy: PathPattern.names(path)) { _ in Self.sample(of: file) }
    }
    filter.isDataFolder = uploads.dataFolders.all(adding: shown, in: name, from: request.sender).contains
    var secrets = LeftOutSecrets(of: name)
    var (sizes, largeSizes) = ([UInt64](), [UInt64]())
    let answers = try files.map { file -> JSON in
      let (path, size) = (file["path"]?.string ?? "", min(file["size"]?.unsigned ?? 0, 1 << 50))
      // Clients leave it to the server to apply their `.gitignore`.
      if path.utf8.count <= 1_024,
        try secrets.leavesOut(path, filter, content: { _ in Self.sample(of: file) })
          || filter.gitIgnore.ignoredDepth(of: PathPattern.names(path)) != nil
      {
        return ["path": .string(path), "uploadMode": "regular", "shouldIgnore": true]
      }
      try Commit.check(path: path)
      if present[path]?.byteCount != size { sizes.append(size) }
      // Parquet files always use LFS, because the `datasets` library frees each shard before the commit.
      let isLarge = size > (path.hasSuffix(".parquet") ? 0 : Commit.inlineByteCount)
      if isLarge { largeSizes.append(size) }
      var answer = JSONObject([
        ("path", .string(path)), ("uploadMode", isLarge ? "lfs" : "regular"), ("shouldIgnore", false),
      ])
      // Only large files get an `oid`. For a small file, the client would compare it with a git object id.
      if isLarge { answer["oid"] = present[path].map { .string("\($0.hash)") } }
      return .object(answer)
    }
    try Publisher.checkReplicas(readerPool.access(for: request.caller))
    // Check for space now, since Xet clients do not show the error messages of upload requests.
    try uploads.requireRoom(for: uploads.missingByteCount(of: sizes, for: name, from: request.sender))
    var warnings: [String] = []
    // Only a warning, since the client may not use Xet, and a file of the same size may be unchanged.
    if case let most = 2 * uploads.missingByteCount(of: largeSizes, for: name, from: request.sender), most > 0,
      let shortage = uploads.shortage(of: most)
    {
      warnings.append("this upload may fail: \(shortage); \(Self.xetSpace)")
    }
    if let file = files.first(where: { $0["size"]?.unsigned ?? 0 > FileSize.hubDownload }) {
      let text =
        "the Python client cannot download a file above 50 GB, such as "
        + "\(RequestTarget.encode(file["path"]?.string ?? "", keeping: "/")); split the file into smaller shards"
      warnings.append(text)
      readerPool.settings.warn("\(name): \(text)")
    }
    if !secrets.tell(request, earlier: listing.files, beside: warnings, log: readerPool.settings.warn),
      !warnings.isEmpty
    {
      request.warn(warnings.joined(separator: ". "))
    }
    request.answer(["files": .array(answers)])
  }

  private static func sample(of file: JSON) -> (byteCount: UInt64, bytes: [UInt8])? {
    file["sample"]?.string.flatMap(Base64.decode).map { (file["size"]?.unsigned ?? 0, $0) }
  }

  /// Records that a coming commit will copy contents from the model `name`, and reports those that it lacks.
  func offerCopies(from name: String) throws {
    let body = try request.json(taking: ["target", "files"])
    _ = try HubName.name(of: "", type: body["target"]?["type"]?.string)
    let hashes = try (body["files"]?.array ?? []).map { try Fixed32(sha256: $0["sha256"]?.string) }
    let found = try readerPool.read(name) { try readerPool.find(Set(hashes), in: name, $0) }
    uploads.note(found.keys, in: name, for: request.sender)
    let failed = hashes.filter { found[$0] == nil }.map { hash -> JSON in
      ["sha256": .string("\(hash)"), "error": .string("\(name) has no such file")]
    }
    request.answer(["failed": .array(failed)])
  }

  // MARK: LFS

  func offer(_ name: String) throws {
    let body = try request.json()
    guard body["operation"] == "upload" else {
      throw HubError.bad("this server supports LFS only for uploads; download files from /NAME/resolve")
    }
    let objects = try (body["objects"]?.array ?? []).map {
      (hash: try Fixed32(sha256: $0["oid"]?.string), size: $0["size"]?.unsigned ?? 0)
    }
    var known: Set<Fixed32> = []
    // Search only recent versions. Most contents are new, and a full search would slow down with every checkpoint.
    try readerPool.read(name) { registry in
      try registry.require(name)
      let branch = body["ref"]?["name"]?.string ?? ModelOperation.main
      var (next, room) = (
        try (registry.notes.ref(name, branch) ?? registry.notes.ref(name, ModelOperation.main))?.id, 32_000
      )
      while room > 0, let id = next, let version = try? registry.notes.version(name, id) {
        known.formUnion(version.files.lazy.filter { $0.kind != .link }.map(\.hash))
        (next, room) = (version.parent, room - max(1_000, version.files.count))
      }
    }
    let answers = objects.map { hash, size -> JSON in
      var answer = JSONObject([("oid", .string("\(hash)")), ("size", .count(size))])
      if uploads[.content(hash, request.sender)] == nil, !known.contains(hash) {
        let query = presignedURLs.query(for: .largeFile(hash: "\(hash)"), size: size, hours: 24, of: request.caller)
        answer["actions"] = ["upload": ["href": .string(request.address("api/lfs", "\(hash)") + query)]]
      }
      return .object(answer)
    }
    // The Rust client supports only Xet. The Python and JavaScript clients work better with basic LFS; the latter is
    // recognized by its different spelling of `hash_algo`.
    let isXet =
      body["transfers"]?.array?.contains("xet") == true && body["hash_algo"] == "sha256"
      && request.head.fields["User-Agent"]?.contains("python/") != true
    request.answer(
      ["transfer": isXet ? "xet" : "basic", "objects": .array(answers)],
      ["Content-Type": "application/vnd.git-lfs+json"])
  }

  func largeFile(_ hash: String) throws {
    let declared = request.transfer.byteCount.map { UInt64($0) }
    guard let size = request["size"].flatMap({ UInt64($0) }) ?? declared, size == declared ?? size else {
      throw HubError.bad(
        "the size of the file is missing or inconsistent: send the parameter \"size\" or "
          + "the header Content-Length; if you send both, they must be equal")
    }
    try uploads.receive(size, expected: Fixed32(sha256: hash), from: request.sender, request.transfer.read)
    request.answer([:])
  }

  // MARK: Xet

  func beginXet(_ name: String) throws {
    let token = request.caller?.token ?? ""
    let address = request.address("api/xet", "\(uploads.session(of: token, name))")
    let end = SystemClock.milliseconds() / 1_000 + 24 * 3_600
    request.answer(
      ["casUrl": .string(address), "accessToken": .string(token), "exp": .count(end)],
      [
        "X-Xet-Cas-Url": address, "X-Xet-Access-Token": token, "X-Xet-Token-Expiration": "\(end)",
        "Cache-Control": "no-store",
      ])
  }

  func xorb(_ name: String, of session: String) throws {
    let name = try Uploads.Name.xorb(session: Fixed32(sha256: session), Fixed32(sha256: name), request.sender)
    let size = request.transfer.byteCount.map { UInt64($0) } ?? Xorb.maximumByteCount
    guard size <= Xorb.maximumByteCount else {
      throw HubError.tooLarge("the xorb (a bundle of Xet chunks) exceeds the limit of 65 MiB")
    }
    var xorb = Xorb()
    let file = try uploads.write(size) { write in
      try request.transfer.read { bytes in
        try xorb.read(bytes)
        try write(bytes)
      }
    }
    try xorb.checkEnd()
    uploads.add(Uploads.Item(file: file, chunks: xorb.chunks), as: name)
    request.answer(["was_inserted": true])
  }

  func shard(of session: String) throws {
    let session = try Fixed32(sha256: session)
    var bytes: [UInt8] = []
    try request.transfer.read { bytes += $0.prefix(Shard.maximumByteCount - bytes.count) }
    let (decoder, files) = (ChunkDecoder(), try Shard(bytes).files)
    // Skip files that `main` has already. The client learns only now that they are unchanged, and will not commit them.
    let model = uploads.model(of: session).flatMap { request.maySee($0) ? $0 : nil }
    let present = Set(model.flatMap { try? readerPool.listing($0, ModelOperation.main) }?.files.map(\.hash) ?? [])
    let sender = request.sender
    for file in files where file.hash.map({ !present.contains($0) && uploads[.content($0, sender)] == nil }) ?? true {
      try uploads.receive(file.byteCount, expected: file.hash, from: sender) { write in
        for piece in file.pieces {
          guard let xorb = uploads[.xorb(session: session, piece.xorb, sender)],
            piece.chunks.upperBound <= xorb.chunks.count
          else {
            throw HubError.bad(
              "some chunks of this Xet upload have expired, or were never sent to this node; upload the files again")
          }
          try request.transfer.checkWaiting()
          let input = try xorb.file.open()
          defer { try? input.close() }
          for chunk in xorb.chunks[piece.chunks] {
            let stored = try StoreError.telling("read", xorb.file.path) {
              try input.bytes(Int(chunk.storedByteCount), from: UInt64(chunk.offset))
            }
            try decoder.decode(chunk, stored).withUnsafeBytes(write)
          }
        }
      }
    }
    uploads.release(files.flatMap { $0.pieces.map { .xorb(session: session, $0.xorb, sender) } })
    request.answer(["result": 1])
  }
}
