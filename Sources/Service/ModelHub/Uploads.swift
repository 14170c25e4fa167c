import Basics
import ByteCoding
import Corestore
import Glibc
import HubProtocol
import Hypercore
import HypercoreCrypto
import Models
import Pipelines
import Synchronization
import SystemPackage
import Transport

/// The folder `uploads` of a store: what clients have sent for a commit that has not come yet.
///
/// Only this process knows what is in it, so it is emptied at the start. Clients send again what is missing.
final class Uploads: Sendable {
  enum Name: Hashable {
    case content(Fixed32)
    /// Each token of Xet has a session, since its client counts on the server to keep all xorbs of one.
    case xorb(session: Fixed32, Fixed32)
  }

  /// The file lasts as long as this object, and counts towards the limit.
  final class File: Sendable {
    let path: String
    let byteCount: UInt64
    private let room: Uploads

    fileprivate init(_ byteCount: UInt64, in room: Uploads) {
      (path, self.byteCount, self.room) = ("\(room.folder)/\(UInt64.random(in: 0...(.max)))", byteCount, room)
    }

    deinit {
      unlink(path)
      room.usedByteCount.subtract(byteCount, ordering: .relaxed)
    }

    func open() throws -> FileDescriptor {
      try StoreError.telling("read", path) { try FileDescriptor.open(path, .readOnly, options: .closeOnExec) }
    }
  }

  struct Item {
    let file: File
    /// Of a content: its size, and the hashes of its blocks if it gets a file of its own.
    var byteCount: UInt64 = 0
    var leaves: [Leaf] = []
    var session: Fixed32?
    var chunks: [Xorb.Chunk] = []
    var endTime: UInt64 = 0
    /// Whether a commit has taken it.
    var isUsed = false
  }

  /// How long an item waits for its commit, and how long it stays after that for a second one.
  private static let lifetime = (
    unused: TimeScale.scaled(UInt64(24 * 3_600_000)), used: TimeScale.scaled(UInt64(600_000))
  )
  /// What a file counts at least, for the memory and the block of the disk that it takes.
  private static let leastByteCount: UInt64 = 64 << 10
  private static let itemCount = 100_000

  private let store: String
  private let limit: UInt64
  private let items = Mutex([Name: Item]())
  private let usedByteCount = Atomic(UInt64(0))
  /// What the disk must still take for files that are arriving.
  private let promisedByteCount = Mutex(UInt64(0))

  private var folder: String { store + "/uploads" }

  init(store: String, limit: UInt64) {
    (self.store, self.limit) = (store, limit)
    for name in Folder.names(in: folder) ?? [] { unlink("\(folder)/\(name)") }
    rmdir(folder)
  }

  // MARK: Items

  /// An item that is asked for begins to wait again.
  subscript(name: Name) -> Item? {
    items.withLock { items in
      items[name]?.endTime = TransportLoop.now + Self.lifetime.unused
      items[name]?.isUsed = false
      return items[name]
    }
  }

  func add(_ item: Item, as name: Name) {
    var item = item
    item.endTime = TransportLoop.now + Self.lifetime.unused
    let isFirst = items.withLock { $0.updateValue(item, forKey: name) == nil && $0.count == 1 }
    guard isFirst else { return }
    Task.detached { [self] in
      repeat {
        try await Task.sleep(for: .milliseconds(Self.lifetime.used / 10))
      } while remove(where: {
        $0.endTime <= TransportLoop.now
      })
    }
  }

  /// A commit has taken these contents, so they and their xorbs can go soon.
  func release(_ hashes: Set<Fixed32>) {
    items.withLock { items in
      let sessions = Set(hashes.compactMap { items[.content($0)]?.session })
      for name in items.keys {
        switch name {
        case .content(let hash) where !hashes.contains(hash): continue
        case .xorb(let session, _) where !sessions.contains(session): continue
        default:
          items[name]?.endTime = TransportLoop.now + Self.lifetime.used
          items[name]?.isUsed = true
        }
      }
    }
  }

  /// - Returns: whether any are left.
  @discardableResult
  private func remove(where isOver: (Item) -> Bool) -> Bool {
    // Deleting a large file takes a while, and happens when the last reference goes.
    let (before, isEmpty) = items.withLock { (exchange(&$0, with: $0.filter { !isOver($0.value) }), $0.isEmpty) }
    return withExtendedLifetime(before) { !isEmpty }
  }

  // MARK: Files

  /// Makes a file of at most this size.
  ///
  /// - Parameter fill: gets the function that adds bytes to it.
  func write(
    _ byteCount: UInt64, _ fill: (@escaping (UnsafeRawBufferPointer) throws -> Void) throws -> Void
  ) throws -> File {
    try requireRoom(for: byteCount)
    let file = try promisedByteCount.withLock { promised in
      if let obstacle = obstacle(to: byteCount, promised) { throw HubError(507, obstacle) }
      promised += byteCount
      usedByteCount.add(max(byteCount, Self.leastByteCount), ordering: .relaxed)
      return File(max(byteCount, Self.leastByteCount), in: self)
    }
    var written: UInt64 = 0
    defer { promisedByteCount.withLock { $0 -= byteCount - written } }
    mkdir(folder, 0o700)
    try StoreError.telling("write", file.path) {
      let out = try FileDescriptor.open(
        file.path, .writeOnly, options: [.create, .closeOnExec], permissions: .ownerReadWrite)
      try out.closeAfter {
        try fill { [self] bytes in
          guard written + UInt64(bytes.count) <= byteCount else {
            throw HubError.bad("there are more than \(byteCount) bytes")
          }
          try out.writeAll(bytes)
          written += UInt64(bytes.count)
          promisedByteCount.withLock { $0 -= UInt64(bytes.count) }
        }
      }
    }
    return file
  }

  func requireRoom(for byteCount: UInt64) throws(HubError) {
    if obstacle(to: byteCount, promisedByteCount.withLock { $0 }) != nil { remove(where: \.isUsed) }
    if let obstacle = obstacle(to: byteCount, 0) { throw HubError(507, obstacle) }
  }

  private func obstacle(to byteCount: UInt64, _ promised: UInt64) -> String? {
    let (used, size) = (usedByteCount.load(ordering: .relaxed), sizeText(byteCount))
    if byteCount > limit - min(limit, used) || items.withLock({ $0.count }) >= Self.itemCount {
      return
        "there is no room for \(size): unfinished uploads may take \(sizeText(limit)) in \(Self.itemCount) files, "
        + "and have \(sizeText(used)); `rpc-serve --http-uploads` sets the size"
    }
    return Room.spare(store).flatMap {
      $0 - min($0, promised) < byteCount ? "the node's disk has no room for \(size)" : nil
    }
  }

  /// Takes a content, and hashes it on the way.
  ///
  /// - Parameter expected: the SHA-256 that it must have.
  @discardableResult
  func receive(
    _ byteCount: UInt64, expected: Fixed32?, session: Fixed32? = nil,
    _ fill: ((UnsafeRawBufferPointer) throws -> Void) throws -> Void
  ) throws -> Fixed32 {
    let (digest, blockSize, isLarge) = (SHA256(), FileSize.blockByteCount(byteCount), byteCount >= FileSize.ownFile)
    var (leaves, count) = ([Leaf](), UInt64(0))
    let file = try write(byteCount) { write in
      let hasher = isLarge ? Pipeline<[UInt8]>(limit: 1) { digest.update($0[...]) } : nil
      var batch: [UInt8] = []
      func flush() throws {
        let bytes = exchange(&batch, with: [])
        count += UInt64(bytes.count)
        try bytes.withUnsafeBytes(write)
        guard let hasher else { return digest.update(bytes[...]) }
        try hasher.submit(bytes)
        leaves += Leaf.all(stride(from: 0, to: bytes.count, by: blockSize).map { bytes[$0...].prefix(blockSize) })
      }
      try fill { bytes in
        var rest = bytes[...]
        while !rest.isEmpty {
          // Four blocks are hashed faster together.
          if batch.isEmpty { batch.reserveCapacity(Int(min(byteCount, UInt64(4 * blockSize)))) }
          let piece = rest.prefix(4 * blockSize - batch.count)
          batch += UnsafeRawBufferPointer(rebasing: piece)
          rest = rest.dropFirst(piece.count)
          if batch.count == 4 * blockSize { try flush() }
        }
      }
      try flush()
      try hasher?.drain()
    }
    let hash = digest.finalize()
    guard count == byteCount else { throw HubError.bad("the file has \(count) bytes, and not \(byteCount)") }
    guard hash == expected ?? hash else {
      throw HubError.bad("the file has the SHA-256 \(hash), and not the one that was named")
    }
    add(Item(file: file, byteCount: byteCount, leaves: leaves, session: session), as: .content(hash))
    return hash
  }
}
