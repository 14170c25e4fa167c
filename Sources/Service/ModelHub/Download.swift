import ByteCoding
import HTTP
import HubProtocol
import JSON
import ModelCard
import Models
import Registry
import RegistryHTTP

/// Answers with the bytes of files.
struct Download {
  private static let cardByteCount: UInt64 = 1 << 20

  private let request: HubRequest
  private let shelf: Shelf

  init(_ request: HubRequest, _ shelf: Shelf) { (self.request, self.shelf) = (request, shelf) }

  func file(_ name: String, _ revision: String, _ path: String) throws {
    let listing = try shelf.listing(name, revision)
    try send(listing.file(path), of: listing)
  }

  func link(_ name: String, _ revision: String, _ path: String, _ passes: Passes) throws {
    let listing = try shelf.listing(name, revision)
    let route = HubRoute.model(name, .file(revision: "\(listing.id)", path: try listing.file(path).path))
    request.answer([
      "url": .string(
        request.address(name, "resolve", "\(listing.id)", path) + passes.query(for: route, hours: 1, of: request.caller)
      )
    ])
  }

  func card(_ name: String, _ revision: String) throws {
    let listing = try shelf.listing(name, revision)
    let file = try listing.file("README.md")
    guard file.byteCount <= Self.cardByteCount else { throw HubError.tooLarge("README.md has more than 1 MiB") }
    request.answer(["html": .string(ModelCard.html(try VersionFiles(listing.version, shelf).bytes(of: file)))])
  }

  /// After the colon, Ollama's users name a file by its quantization, or a branch or tag.
  func manifest(_ name: String, _ choice: String) throws {
    let isRef = try shelf.read { try $0.notes.ref(name, choice) != nil }
    let manifest = try shelf.listing(name, isRef ? choice : ModelOperation.main).manifest(
      for: isRef ? "latest" : choice)
    request.answer(manifest, ["Content-Type": manifest["mediaType"]?.string ?? ""])
  }

  func blob(_ name: String, _ digest: String) throws {
    let hash = try Fixed32(sha256: digest.hasPrefix("sha256:") ? String(digest.dropFirst(7)) : nil)
    // Ollama takes no answer without it.
    let fields: HTTPFields = ["Location": request.address("v2", name, "blobs", digest)]
    guard hash != Listing.configurationHash else {
      return try send(hash, UInt64(Listing.configuration.count), fields) { range, send in
        try send(Listing.configuration[Int(range.lowerBound)..<Int(range.upperBound)])
      }
    }
    guard let (file, listing) = try shelf.read({ try shelf.find([hash], in: name, $0)[hash] }) else {
      throw HubError(404, "no version of \(name) has this file")
    }
    try send(file, of: listing, fields)
  }

  private func send(_ file: ModelVersion.File, of listing: Listing, _ fields: HTTPFields = [:]) throws {
    var fields = fields
    let name = RequestTarget.encode(String(file.path.split(separator: "/").last ?? ""))
    fields["X-Repo-Commit"] = "\(listing.id)"
    fields["Content-Disposition"] = "attachment; filename*=UTF-8''\(name)"
    try send(file.hash, file.byteCount, fields) { try VersionFiles(listing.version, shelf).read($0, of: file, $1) }
  }

  private func send(
    _ hash: Fixed32, _ size: UInt64, _ fields: HTTPFields,
    read: (Range<UInt64>, (ArraySlice<UInt8>) throws -> Void) throws -> Void
  ) throws {
    let (head, tag) = (request.head, "\"\(hash)\"")
    var response = Router.complete(HTTPResponse(.ok, fields))
    response.fields["ETag"] = tag
    response.fields["Accept-Ranges"] = "bytes"
    response.fields["Content-Type"] = "application/octet-stream"
    response.fields["Content-Security-Policy"] = "sandbox"
    // A proxy would write a large file to its own disk first.
    response.fields["X-Accel-Buffering"] = "no"
    var range = 0..<size
    switch ByteRange(head.fields["If-Range"] ?? tag == tag ? head.fields["Range"] : nil, byteCount: size) {
    case _ where EntityTag.isKnown(tag, to: head.fields): (response.status, range) = (.notModified, 0..<0)
    case .whole: break
    case .outside:
      (response.status, range) = (.rangeOutside, 0..<0)
      response.fields["Content-Range"] = "bytes */\(size)"
    case .part(let part):
      (response.status, range) = (.partial, part)
      response.fields["Content-Range"] = "bytes \(part.lowerBound)-\(part.upperBound - 1)/\(size)"
    }
    var begin = Optional { try request.transfer.begin(response, byteCount: range.upperBound - range.lowerBound) }
    // Until the first bytes are at hand, a failure can still be told in words.
    if head.method != "HEAD", !range.isEmpty {
      try read(range) { bytes in
        try begin.take()?()
        try request.transfer.write(bytes)
      }
    }
    try begin?()
  }
}

extension Shelf {
  /// Where the versions of a model have some contents.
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
