import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import JSON
import TestSupport

/// Bytes as the vectors write them: as they are, or their length and hash.
func isEqual(_ bytes: [UInt8], _ expected: JSON) throws -> Bool {
  if expected.string != nil { return try bytes == expected.hex() }
  return try expected.number("length") == UInt64(bytes.count) && expected.fixed32("hash") == Blake2b.hash(bytes)
}

/// The content that a vector describes.
func content(_ json: JSON) throws -> [UInt8] {
  if json["text"] != nil { return Array(try json.text("text").utf8) }
  if json["hex"] != nil { return try json.hex("hex") }
  if json["parts"] != nil { return try json.list("parts").flatMap { try content($0) } }
  let length = Int(try json.number("length"))
  if json["fill"] != nil { return [UInt8](repeating: UInt8(try json.number("fill")), count: length) }
  return try bytes(of: json.text("seed"), length)
}

private func bytes(of seed: String, _ length: Int) -> [UInt8] {
  var bytes: [UInt8] = []
  bytes.reserveCapacity(length + 32)
  for counter in 0... where true {
    guard bytes.count < length else { break }
    var hasher = Blake2b()
    hasher.update(Array(seed.utf8))
    hasher.update(UInt64(counter))
    bytes.append(contentsOf: hasher.finalize())
  }
  return Array(bytes[..<length])
}

/// A drive of the vectors, and the store that holds it.
struct DriveScript {
  let store: Corestore
  let drive: Drive

  /// Makes the empty drive that a script begins with.
  init(_ script: JSON) throws {
    store = try Corestore.inMemory(primaryKey: script.fixed32("primaryKey"))
    if script["manifestVersion"] != nil { store.manifestVersion = try script.number("manifestVersion") }
    let folder = try script["namespace"] == nil ? store : store.namespace(script.text("namespace"))
    if let old = script["old"]?.string { try Self.makeOld(old, in: folder) }
    if script["manifest0"]?.bool == true {
      let pair = try folder.keyPair(named: "db")
      let manifest = Manifest(publicKey: pair.publicKey, version: 0)
      try folder.setAlias("db", for: folder.get(key: manifest.key, manifest: manifest, keyPair: pair))
    }
    let encryptionKey = try script["encryptionKey"].map { _ in try script.fixed32("encryptionKey") }
    drive = try Drive(in: folder, encryptionKey: encryptionKey)
  }

  /// Makes the logs as a store did that knew no manifests.
  private static func makeOld(_ kind: String, in store: Corestore) throws {
    let pair = try store.keyPair(named: "db")
    let log = try store.get(key: pair.publicKey, manifest: nil, keyPair: pair)
    try store.setAlias("db", for: log)
    guard kind == "compat" else { return }
    let name = KeyIdentifier.encode(log.key) + "/blobs"
    let contents = try store.keyPair(named: name)
    try store.setAlias(name, for: store.get(key: contents.publicKey, manifest: nil, keyPair: contents))
  }

  /// Runs a step.
  ///
  /// - Returns: what a mirror did.
  @discardableResult
  func run(_ step: JSON) throws -> [MirrorStep]? {
    switch step[0]?.string {
    case "batch":
      try drive.batch { batch in
        for operation in step[1]?.array ?? [] { try run(operation, in: batch) }
      }
    case "truncate": try drive.truncate(to: step[1]?.number() ?? 0)
    case "mirror":
      let source = try Corestore.inMemory(primaryKey: Blake2b.hash(Array((step[1]?.text("seed") ?? "").utf8)))
      let other = DriveScript(store: source, drive: try Drive(in: source))
      for step in try step[1]?.list("steps") ?? [] { try other.run(step) }
      var options = MirrorOptions()
      if let prefix = step[2]?["prefix"]?.string { options.path = try DrivePath(prefix) }
      options.removes = step[2]?["prune"]?.bool ?? true
      options.isOneChange = step[2]?["batch"]?.bool ?? false
      options.sharesPieces = step[2]?["dedup"]?.bool ?? false
      var steps: [MirrorStep] = []
      try drive.mirror(other.drive, options) { steps.append($0) }
      return steps
    default: try drive.batch { try run(step, in: $0) }
    }
    return nil
  }

  private init(store: Corestore, drive: Drive) { (self.store, self.drive) = (store, drive) }

  private func run(_ step: JSON, in batch: DriveBatch) throws {
    guard let path = try step[1]?.string.map({ try DrivePath($0) }) else { throw VectorError("no path in \(step)") }
    let options = step[3]
    let (isExecutable, metadata) = (options?["executable"]?.bool ?? false, options?["metadata"] ?? .null)
    switch step[0]?.string {
    case "put":
      try batch.put(path, content(step[2] ?? .null), isExecutable: isExecutable, metadata: metadata)
    case "write":
      try batch.put(path, isExecutable: isExecutable, metadata: metadata) { writer in
        for block in step[2]?.array ?? [] { try writer.write(block: content(block)) }
      }
    case "dedup":
      var pieces = (step[2]?.array ?? [])[...]
      try batch.put(path, isExecutable: isExecutable, metadata: metadata) { try pieces.popFirst().map(content) }
    case "del": try batch.remove(path)
    case "symlink": try batch.put(path, DriveEntry(link: step[2]?.string ?? "", metadata: metadata))
    case "putEntry":
      let value = step[2]
      let blob = try value?["blob"].flatMap { blob -> Blob? in
        guard !blob.isNull else { return nil }
        return Blob(
          blockOffset: try blob.number("blockOffset"), byteOffset: try blob.number("byteOffset"),
          blockLength: try blob.number("blockLength"), byteLength: try blob.number("byteLength"))
      }
      try batch.put(
        path,
        DriveEntry(isExecutable: value?["executable"]?.bool ?? false, blob: blob, metadata: value?["metadata"] ?? .null)
      )
    default: throw VectorError("unknown step \(step)")
    }
  }
}
