import ByteCoding
import HTTP
import HubProtocol
import HypercoreCrypto
import JSON
import ModelCard
import Models
import Registry
import RegistryHTTP
import Upstream

/// Serves file contents: downloads, presigned links, rendered model cards, and Ollama's manifests and blobs.
struct DownloadHandler {
  typealias Read = (Range<UInt64>, (ArraySlice<UInt8>) throws -> Void) throws -> Void

  static let cardByteCount: UInt64 = 1 << 20

  private let request: HubRequest
  private let readerPool: StoreReaderPool
  private let mirrors: Mirrors

  init(_ request: HubRequest, _ readerPool: StoreReaderPool, _ mirrors: Mirrors) {
    (self.request, self.readerPool, self.mirrors) = (request, readerPool, mirrors)
  }

  /// A file of a commit. Nothing is fetched until it is read.
  private struct Found {
    let commit: GitID
    let (path, tag): (String, String)
    let byteCount: UInt64
    var isDoubted = false
    let read: Read
  }

  private func find(_ path: String, in revision: Revision) throws -> Found {
    switch revision {
    case .own(let listing):
      let (file, files) = (try listing.file(path), VersionFiles(listing.version, readerPool))
      return Found(commit: GitID(listing.id), path: path, tag: "\(file.hash)", byteCount: file.byteCount) {
        try files.read($0, of: file, $1)
      }
    case .mirrored(let commit):
      let file = try commit.file(path)
      guard !HubSnapshot.escapesOnWindows(path) else {
        throw HubError(
          403, "the file \(path) is not served, because on Windows its path would point outside the download folder")
      }
      if case .unsupported(let text)? = ContentCheck.obstacle(toChecking: file) {
        throw HubError(501, text)
      }
      var (waiting, read) = (Optional(commit), Read?.none)
      // An empty file is never read, so start its fetch here to have it mirrored like the others.
      if file.byteCount == 0, request.head.method == "GET" {
        _ = try? mirrors.fetches.reader(of: 0..<0, file, in: commit, for: request)
      }
      return Found(
        commit: commit.snapshot.id, path: path, tag: file.tag, byteCount: file.byteCount,
        isDoubted: commit.snapshot.doubted.contains(file.tag)
      ) { [mirrors, request] in
        if let commit = waiting.take() { read = try mirrors.fetches.reader(of: $0, file, in: commit, for: request) }
        try read?($0, $1)
      }
    }
  }

  private func smallFile(_ path: String, in revision: Revision) throws -> [UInt8] {
    var (file, bytes) = (try find(path, in: revision), [UInt8]())
    guard file.byteCount <= Self.cardByteCount else {
      throw HubError.tooLarge("the file \(path) is too large for this server to process: the limit is 1 MiB")
    }
    if file.byteCount > 0 { try file.read(0..<file.byteCount) { bytes += $0 } }
    return bytes
  }

  private func address(of file: Found, _ name: String) -> String {
    request.address(HubName.path(of: name), "resolve", "\(file.commit)", file.path)
  }

  func file(_ name: String, _ revision: String, _ path: String, _ resumption: Resumption) throws {
    let found = try mirrors.revision(name, revision, for: request, needing: .file(path))
    let file = try find(path, in: found)
    // Refuse with 412. Given the whole file with 200, wget would skip its beginning and append the rest.
    guard try resumption.allows(request.head, name, revision, path, in: found, tag: file.tag) else {
      throw HubError(
        412,
        "cannot resume the download: the file \(path) of the revision \(revision) may have changed "
          + "since the download began; download it again from \(address(of: file, name))"
      )
    }
    // `Location` pins the version, so clients download and resume the same bytes even if the branch moves.
    let isPinned = request.head.method == "HEAD" && revision != "\(file.commit)"
    // A mirror also depends on the time and on its upstream, and each use of it counts.
    let isOwn = if case .own = found { true } else { false }
    try send(file, isPinned ? ["Location": address(of: file, name)] : [:], mayCache: isOwn)
  }

  func link(_ name: String, _ revision: String, _ path: String, _ presignedURLs: PresignedURLs) throws {
    let file = try find(path, in: mirrors.revision(name, revision, for: request))
    let route = HubRoute.model(name, .file(revision: "\(file.commit)", path: path))
    request.answer([
      "url": .string(address(of: file, name) + presignedURLs.query(for: route, hours: 1, of: request.caller))
    ])
  }

  func card(_ name: String, _ revision: String) throws {
    request.answer([
      "html": .string(ModelCard.html(try smallFile("README.md", in: mirrors.revision(name, revision, for: request))))
    ])
  }

  /// The files with their SHA-256. An upstream gives none for small files, so those that Ollama needs are hashed here.
  private func layers(of revision: Revision) throws -> [ModelVersion.File] {
    try revision.list.files.compactMap { file in
      let isNeeded = GGUFChoice.settingPaths.contains(file.path) || file.path.lowercased().hasSuffix(".gguf")
      return try (file.hash ?? (isNeeded ? SHA256.hash(smallFile(file.path, in: revision)) : nil)).map {
        ModelVersion.File(path: file.path, kind: .plain, byteCount: file.byteCount, hash: $0)
      }
    }
  }

  /// Serves Ollama's manifest for `name:choice`, where `choice` is a quantization, a branch or a tag.
  func manifest(_ name: String, _ choice: String) throws {
    let isRef = try readerPool.read(name, choice) { try $0.notes.ref(name, choice) != nil }
    let manifest = try GGUFChoice(
      isRef ? "latest" : choice,
      among: layers(of: mirrors.revision(name, isRef ? choice : ModelOperation.main, for: request)),
      takesParts: request.head.fields["User-Agent"]?.hasPrefix("llama-cpp") == true
    ).manifest
    request.answer(manifest, ["Content-Type": manifest["mediaType"]?.string ?? ""])
  }

  func blob(_ name: String, _ digest: String) throws {
    let hash = try Fixed32(sha256: digest.hasPrefix("sha256:") ? String(digest.dropFirst(7)) : nil)
    // Ollama rejects a response without a `Location` header.
    let fields: HTTPFields = ["Location": request.address("v2", name, "blobs", digest)]
    guard hash != GGUFChoice.configurationHash else {
      return try send("\(hash)", UInt64(GGUFChoice.configuration.count), fields) { range, send in
        try send(GGUFChoice.configuration[Int(range.lowerBound)..<Int(range.upperBound)])
      }
    }
    if let main = try? mirrors.revision(name, ModelOperation.main, for: request), case .mirrored = main,
      let file = try layers(of: main).first(where: { $0.hash == hash })
    {
      return try send(find(file.path, in: main), fields)
    }
    guard let (file, listing) = try readerPool.read(name, "", { try readerPool.find([hash], in: name, $0)[hash] })
    else {
      throw HubError(404, "no version of \(name) has a file with the requested hash")
    }
    try send(find(file.path, in: .own(listing)), fields)
  }

  private func send(_ file: Found, _ fields: HTTPFields, mayCache: Bool = false) throws {
    var fields = fields
    let name = RequestTarget.encode(String(file.path.split(separator: "/").last ?? ""))
    fields["X-Repo-Commit"] = "\(file.commit)"
    fields["Content-Disposition"] = "attachment; filename*=UTF-8''\(name)"
    try send(file.tag, file.byteCount, fields, resumes: !file.isDoubted, mayCache: mayCache, read: file.read)
  }

  /// - Parameter resumes: false if the client may hold corrupt bytes. It then gets the whole file, and starts over.
  private func send(
    _ tag: String, _ size: UInt64, _ fields: HTTPFields, resumes: Bool = true, mayCache: Bool = false,
    read: @escaping Read
  ) throws {
    let (head, tag) = (request.head, "\"\(tag)\"")
    let takesRange = head.fields["If-Range"] ?? tag == tag && (resumes || head.fields["Range"]?.hasSuffix("-") != true)
    var response = Router.complete(HTTPResponse(.ok, fields))
    response.fields["ETag"] = tag
    response.fields["Accept-Ranges"] = "bytes"
    response.fields["Content-Type"] = "application/octet-stream"
    response.fields["Content-Security-Policy"] = "sandbox"
    // Without this header, a proxy would buffer a large file on its own disk first.
    response.fields["X-Accel-Buffering"] = "no"
    var range = 0..<size
    switch ByteRange(takesRange ? head.fields["Range"] : nil, byteCount: size) {
    case _ where EntityTag.isKnown(tag, to: head.fields): (response.status, range) = (.notModified, 0..<0)
    case .whole: break
    // A client that asks for the first byte to learn the size takes 416 for a failure.
    case .outside where size == 0: response.fields["Content-Range"] = "bytes */0"
    case .outside:
      (response.status, range) = (.rangeOutside, 0..<0)
      response.fields["Content-Range"] = "bytes */\(size)"
    case .part(let part):
      (response.status, range) = (.partial, part)
      response.fields["Content-Range"] = "bytes \(part.lowerBound)-\(part.upperBound - 1)/\(size)"
    }
    var read = read
    if mayCache, let cache = request.cache, head.method == "HEAD" || size <= ResponseCache.fileByteCount {
      var whole = request.transfer.completed(response)
      if head.method == "GET" { try read(range) { whole.body += $0 } }
      cache(CachedResponse(whole, length: Int(clamping: size)))
      read = { [body = whole.body] in try $1(body[Int($0.lowerBound)..<Int($0.upperBound)]) }
    }
    var begin = Optional { try request.transfer.begin(response, byteCount: range.upperBound - range.lowerBound) }
    // Delay the headers until the first bytes are read, so that a failure can still get an error response.
    if head.method != "HEAD" { try send(range, read) { try begin.take()?() } }
    try begin?()
  }

  private func send(_ range: Range<UInt64>, _ read: @escaping Read, begin: () throws -> Void = {}) throws {
    guard !range.isEmpty else { return }
    do {
      try read(range) { bytes in
        try begin()
        try request.transfer.write(bytes)
      }
    } catch is HTTPTransfer.Pause {
      let rest = range.upperBound - request.transfer.unsentByteCount..<range.upperBound
      request.transfer.goOn { do { try send(rest, read) } catch { _ = readerPool.problem(error) } }
    }
  }
}

extension StoreReaderPool {
  /// Finds a file for each content hash among the finished versions of a model, starting with the version `first`.
  func find(
    _ hashes: Set<Fixed32>, in name: String, _ registry: SignedRegistry, first: VersionID? = nil
  ) throws -> [Fixed32: (ModelVersion.File, Listing)] {
    try registry.require(name)
    var found: [Fixed32: (ModelVersion.File, Listing)] = [:]
    for id in try [first].compactMap(\.self) + registry.finished(name) where found.count < hashes.count {
      let listing = try listing(name, id, registry)
      for file in listing.files where hashes.contains(file.hash) && found[file.hash] == nil {
        found[file.hash] = (file, listing)
      }
    }
    return found
  }
}
