import Basics
import ByteCoding
import Corestore
import Glibc
import HubProtocol
import HypercoreCrypto
import Models
import Pipelines
import Registry
import StoreToolKit
import SystemPackage
import ToolKit
import Upstream

/// Where a store gathers the files of a mirror. Contents are named by their hashes, so a run goes on with what an earlier one has
/// left, also for another commit.
final class MirrorFolder: Sendable {
  private static let parallelCount = 16

  private let root: String
  private let lock: FileDescriptor

  /// The folder with the files under their paths.
  var path: String { root + "/files" }

  init(for name: String, _ location: StoreLocation) throws {
    _ = try location.open(create: true)
    var (place, status) = ([try location.resolve().path], stat())
    // Root must not write and delete where the store's owner can put links.
    if stat(place[0], &status) != 0 || status.st_uid != geteuid() {
      guard let home = System.environment("HOME") else {
        throw ToolError(
          .usage,
          "no folder is available for the download: the store belongs to another "
            + "user, and ~/.cache cannot be used because HOME is not set")
      }
      place = [home, ".cache", "hypertools"]
    }
    place += ["mirrors", name.split(separator: "/").joined(separator: "+")]
    for end in place.indices.dropFirst() { mkdir(place[...end].joined(separator: "/"), 0o700) }
    root = place.joined(separator: "/")
    lock = try StoreError.telling("open", root) { [root] in
      try FileDescriptor.open(root, .readOnly, options: [.directory, .noFollow, .closeOnExec])
    }
    try lock.lock(root) { Messages.note("waiting for another command that mirrors \(name)") }
  }

  deinit { try? lock.close() }

  /// The folder stays, since another command may wait for its lock.
  func remove() { for name in Folder.names(in: root) ?? [] { Self.remove("\(root)/\(name)") } }

  private static func remove(_ path: String) {
    guard unlink(path) != 0, errno == EISDIR else { return }
    for name in Folder.names(in: path) ?? [] { remove("\(path)/\(name)") }
    rmdir(path)
  }

  /// - Returns: how many bytes came from the upstream.
  func fill(
    with files: [FileList.File], of snapshot: HubSnapshot, from hub: Upstream, _ retry: Retry, or kept: KeptFiles
  ) throws -> UInt64 {
    let contents = Dictionary(files.map { ($0.tag, $0) }) { first, second in kept.has(second.path) ? second : first }
    for name in Folder.names(in: root) ?? [] where contents[name] == nil { Self.remove("\(root)/\(name)") }
    // A node on this disk would stop taking writes.
    let needed = contents.values.reduce(0) {
      min($0 + $1.byteCount - min($1.byteCount, Room.taken(by: "\(root)/\($1.tag)")), 1 << 62)
    }
    if let spare = Room.spare(root), needed > spare {
      throw ToolError(
        .localIO,
        "not enough disk space in \(root): the files need \(sizeText(needed)), but only "
          + "\(sizeText(spare)) is available after reserving space for the database",
        hint: "free some space, or leave files out with --exclude")
    }
    var progress = Progress(
      "fetched", total: contents.values.reduce(0) { min($0 + $1.byteCount, 1 << 62) }, unit: .bytes)
    var missing: [FileList.File] = []
    for file in contents.values.sorted(by: { $0.path < $1.path }) {
      guard let (id, path) = kept.place(of: file) else {
        missing.append(file)
        continue
      }
      try fetch(file, advance: { progress.advance(by: $0) }) { start, write in
        var skipped = Int(start)
        try kept.read(path, of: id) { block in
          try block.dropFirst(exchange(&skipped, with: max(0, skipped - block.count))).withUnsafeBytes(write)
        }
      }
    }
    let before = hub.counts.bytes
    try download(missing, of: snapshot, from: hub, retry) { progress.advance(by: $0) }
    for folder in [""] + Commit.folders(of: files.map { ExactText($0.path) }).sorted().map(\.text) {
      mkdir("\(path)/\(folder)", 0o700)
    }
    for file in files where link("\(root)/\(file.tag)", "\(path)/\(file.path)") != 0 {
      throw ToolError.system("cannot make \(path)/\(file.path)", errno)
    }
    try StoreError.telling("write", path) {
      let list = try FileDescriptor.open(
        "\(path)/\(Mirror.listPath)", .writeOnly, options: [.create, .exclusiveCreate], permissions: .ownerReadWrite)
      _ = try list.closeAfter { try list.writeAll(snapshot.encoded()) }
    }
    return hub.counts.bytes - before
  }

  /// Throws the first failure without waiting for the other downloads, since the command then ends.
  private func download(
    _ files: [FileList.File], of snapshot: HubSnapshot, from hub: Upstream, _ retry: Retry, advance: (UInt64) -> Void
  ) throws {
    let queue = WorkQueue(width: Self.parallelCount)
    let state = Monitor((openCount: files.count, byteCount: UInt64(0), error: (any Error)?.none))
    for file in files {
      try queue.add { [self] in
        guard state.wait().error == nil else { return }
        do {
          try fetch(file, advance: { count in state.change { $0.byteCount += count } }) { start, write in
            try hub.download(start..<file.byteCount, of: file, in: snapshot, retry, write)
          }
          state.change { $0.openCount -= 1 }
        } catch { state.change { $0.error = $0.error ?? error } }
      }
    }
    while case let now = state.wait(milliseconds: 100, until: { $0.openCount == 0 || $0.error != nil }),
      now.openCount > 0
    {
      if let error = now.error { throw error }
      advance(state.change { exchange(&$0.byteCount, with: 0) })
    }
  }

  private func fetch(
    _ file: FileList.File, advance: @escaping (UInt64) -> Void, _ rest: (_ start: UInt64, Curl.Sink) throws -> Void
  ) throws {
    let part = "\(root)/\(file.tag)"
    let out = try StoreError.telling("write", part) {
      try FileDescriptor.open(
        part, .readWrite, options: [.create, .append, .noFollow, .closeOnExec], permissions: .ownerReadWrite)
    }
    defer { try? out.close() }
    var (digest, check, count) = (SHA256(), ContentCheck(file), UInt64(0))
    func take(_ bytes: UnsafeRawBufferPointer) {
      digest.update(bytes)
      check.update(bytes)
      count += UInt64(bytes.count)
      advance(UInt64(bytes.count))
    }
    while case let bytes = try StoreError.telling("read", part, { try out.bytes(1 << 20, from: count) }), !bytes.isEmpty
    { bytes.withUnsafeBytes(take) }
    let start = count
    do {
      if start < file.byteCount {
        try rest(start) { bytes in
          _ = try StoreError.telling("write", part) { try out.writeAll(bytes) }
          take(bytes)
        }
      }
      try check.finish()
      guard count == file.byteCount, file.hash.map({ $0 == digest.finalize() }) != false else {
        throw ContentCheck.mismatch(file)
      }
    } catch let failure as UpstreamFailure where failure == ContentCheck.mismatch(file) {
      unlink(part)
      // A power cut may have spoilt the earlier bytes.
      guard start > 0 else { throw failure }
      try fetch(file, advance: { _ in }, rest)
    }
  }
}
