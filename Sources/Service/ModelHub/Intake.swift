import ByteCoding
import Corestore
import HTTP
import HubProtocol
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import SystemPackage

/// Takes the large files of a commit, by LFS or by Xet. Nothing here changes the registry.
struct Intake {
  private let request: HubRequest
  private let shelf: Shelf
  private let uploads: Uploads
  private let passes: Passes

  init(_ request: HubRequest, _ shelf: Shelf, _ uploads: Uploads, _ passes: Passes) {
    (self.request, self.shelf, self.uploads, self.passes) = (request, shelf, uploads, passes)
  }

  /// Tells a client which files to send how. It refuses all that it can before any of them travels.
  func preupload(_ name: String, _ branch: String) throws {
    let files = try request.json()["files"]?.array ?? []
    let listing = try shelf.read { try shelf.listing(name, Changes.head(of: branch, name, $0, for: request), $0) }
    let present = Dictionary(listing.files.map { (ExactText($0.path), $0) }) { first, _ in first }
    var byteCount: UInt64 = 0
    let answers = try files.map { file -> JSON in
      let (path, size) = (file["path"]?.string ?? "", min(file["size"]?.unsigned ?? 0, 1 << 50))
      try Commit.check(path: path)
      if present[path]?.byteCount != size { byteCount = min(byteCount + size, 1 << 60) }
      let isLarge = size > Commit.inlineByteCount
      var answer = JSONObject([
        ("path", .string(path)), ("uploadMode", isLarge ? "lfs" : "regular"), ("shouldIgnore", false),
      ])
      // Of a small file, the client would compare git's id.
      if isLarge { answer["oid"] = present[path].map { .string("\($0.hash)") } }
      return .object(answer)
    }
    // Clients of Xet show no message of their own requests.
    try uploads.requireRoom(for: byteCount)
    request.answer(["files": .array(answers)])
  }

  // MARK: LFS

  func offer(_ name: String) throws {
    let body = try request.json()
    guard body["operation"] == "upload" else {
      throw HubError.bad("LFS takes uploads alone; files are at /NAME/resolve")
    }
    let objects = try (body["objects"]?.array ?? []).map {
      (hash: try Fixed32(sha256: $0["oid"]?.string), size: $0["size"]?.unsigned ?? 0)
    }
    let known = try shelf.read { try shelf.find(Set(objects.map(\.hash)), in: name, $0) }
    let answers = objects.map { hash, size -> JSON in
      var answer = JSONObject([("oid", .string("\(hash)")), ("size", .count(size))])
      if uploads[.content(hash)] == nil, known[hash] == nil {
        let query = passes.query(for: .largeFile(hash: "\(hash)"), size: size, hours: 24, of: request.caller)
        answer["actions"] = ["upload": ["href": .string(request.address("api/lfs", "\(hash)") + query)]]
      }
      return .object(answer)
    }
    request.answer(["transfer": "basic", "objects": .array(answers)], ["Content-Type": "application/vnd.git-lfs+json"])
  }

  func largeFile(_ hash: String) throws {
    let declared = request.transfer.byteCount.map { UInt64($0) }
    guard let size = request["size"].flatMap({ UInt64($0) }) ?? declared, size == declared ?? size else {
      throw HubError.bad("the body does not have the size that was named")
    }
    try uploads.receive(size, expected: Fixed32(sha256: hash), request.transfer.read)
    request.answer([:])
  }

  // MARK: Xet

  func beginXet(_ name: String) throws {
    try shelf.read { try $0.require(name) }
    let (address, token) = (request.address("api/xet", "\(Fixed32.random())"), request.caller?.token ?? "")
    let end = SystemClock.milliseconds() / 1_000 + 24 * 3_600
    request.answer(
      ["casUrl": .string(address), "accessToken": .string(token), "exp": .count(end)],
      [
        "X-Xet-Cas-Url": address, "X-Xet-Access-Token": token, "X-Xet-Token-Expiration": "\(end)",
        "Cache-Control": "no-store",
      ])
  }

  func xorb(_ name: String, of session: String) throws {
    let name = try Uploads.Name.xorb(session: Fixed32(sha256: session), Fixed32(sha256: name))
    let size = request.transfer.byteCount.map { UInt64($0) } ?? Xorb.maximumByteCount
    guard size <= Xorb.maximumByteCount else { throw HubError.tooLarge("a xorb has at most 65 MiB") }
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
    let decoder = ChunkDecoder()
    for file in try Shard(bytes).files where file.hash.flatMap({ uploads[.content($0)] }) == nil {
      try uploads.receive(file.byteCount, expected: file.hash, session: session) { write in
        for piece in file.pieces {
          guard let xorb = uploads[.xorb(session: session, piece.xorb)], piece.chunks.upperBound <= xorb.chunks.count
          else {
            throw HubError.bad("the shard names chunks that have not arrived here, or too long ago: upload again")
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
    request.answer(["result": 1])
  }
}
