import Basics
import ByteCoding
import Corestore
import Glibc
import HubProtocol
import Hypercore
import HypercoreCrypto
import Models
import Pipelines
import RegistryNode
import Synchronization
import SystemPackage
import Transport

/// The folder `uploads` of a store: what clients have sent for a commit that has not come yet.
///
/// Only this process knows what is in it, so it is emptied at the start. Clients send again what is missing.
final class Uploads: Sendable {
  /// Who has sent an item, and may use it. A commit names contents by their hashes, and knowing a hash is no permission
  /// to read. So each limited token has items of its own.
  enum Sender: Hashable {
    /// The node itself, and all callers that may read everything.
    case unlimited
    /// A limited token, by its caller key.
    case limited(Fixed32)
  }

  enum Name: Hashable {
    case content(Fixed32, Sender = .unlimited)
    /// A xorb, Xet's bundle of chunks. Clients rely on the server keeping all xorbs of a session, which the URL names.
    case xorb(session: Fixed32, Fixed32, Sender)
  }

  /// A temporary file, which counts toward the limit and is deleted when this object is released.
  final class File: Sendable {
    let path: String
    let byteCount: UInt64
    private let uploads: Uploads

    fileprivate init(_ byteCount: UInt64, in uploads: Uploads) {
      (path, self.byteCount, self.uploads) = ("\(uploads.folder)/\(UInt64.random(in: 0...(.max)))", byteCount, uploads)
    }

    deinit {
      unlink(path)
      uploads.usedByteCount.subtract(byteCount, ordering: .relaxed)
    }

    func open() throws -> FileDescriptor {
      try StoreError.telling("read", path) { try FileDescriptor.open(path, .readOnly, options: .closeOnExec) }
    }
  }

  struct Item {
    let file: File
    /// For a content, its size. `leaves` has its block hashes if it is large enough for a file of its own.
    var byteCount: UInt64 = 0
    var leaves: [Leaf] = []
    var chunks: [Xorb.Chunk] = []
    var endTime: UInt64 = 0
    /// Whether the item has been consumed: a content by a commit, or a xorb by a shard.
    var isUsed = false

    /// Reads a content into memory, or its first bytes.
    func bytes(atMost limit: Int = .max) throws -> [UInt8] {
      let input = try file.open()
      defer { try? input.close() }
      return try StoreError.telling("read", file.path) { try input.bytes(min(limit, Int(byteCount))) }
    }
  }

  /// How long an item waits for its commit, and how long it stays after that for a second one.
  private static let lifetime = (
    unused: TimeScale.scaled(UInt64(24 * 3_600_000)), used: TimeScale.scaled(UInt64(600_000))
  )
  /// The minimum size charged for a file, to cover its memory and its disk block.
  private static let leastByteCount: UInt64 = 64 << 10
  private static let itemCount = 100_000

  let dataFolders = SeenDataFolders(lifetime: lifetime.unused)
  private let store: String
  private let limit: UInt64
  private let space: @Sendable () -> StoreSpace
  private let items = Mutex([Name: Item]())
  /// For each token and model, the Xet session whose xorbs are all still stored. A client that rejoins it skips them.
  private let sessions = Mutex([[String]: Fixed32]())
  /// The models from which clients have said that they will copy contents.
  private let sources = Mutex([Name: String]())
  private let usedByteCount = Atomic(UInt64(0))
  /// The disk space reserved for the remaining bytes of uploads in progress.
  private let promisedByteCount = Mutex(UInt64(0))

  private var folder: String { store + "/" + StoreSpace.uploadsFolder }

  /// - Parameter space: tells what has filled the disk. It may block.
  init(store: String, limit: UInt64, space: @escaping @Sendable () -> StoreSpace) {
    (self.store, self.limit, self.space) = (store, limit, space)
    for name in Folder.names(in: folder) ?? [] { unlink("\(folder)/\(name)") }
    rmdir(folder)
  }

  // MARK: Items

  /// Looks up an item, marks it as unused, and restarts its lifetime.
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
    if case .xorb(let session, _, _) = name { prolong(session, isNeeded: false) }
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

  /// Marks contents as consumed by a commit, so that they expire soon.
  func release(_ hashes: Set<Fixed32>, of sender: Sender = .unlimited) { release(hashes.map { .content($0, sender) }) }

  func release(_ names: [Name]) {
    items.withLock { items in
      for name in names {
        items[name]?.endTime = TransportLoop.now + Self.lifetime.used
        items[name]?.isUsed = true
      }
    }
  }

  /// Extends the lifetime of a session's consumed xorbs, since a later file of the upload may use the same chunks.
  private func prolong(_ session: Fixed32, isNeeded: Bool) {
    items.withLock { items in
      for name in Array(items.keys) {
        guard case .xorb(session, _, _) = name, items[name]?.isUsed == true else { continue }
        items[name]?.endTime = TransportLoop.now + (isNeeded ? Self.lifetime.unused : Self.lifetime.used)
      }
    }
  }

  func session(of token: String, _ model: String) -> Fixed32 {
    let session = sessions.withLock { sessions in
      if sessions.count >= Self.itemCount { sessions = [:] }
      sessions[[token, model]] = sessions[[token, model]] ?? .random()
      return sessions[[token, model]] ?? .random()
    }
    prolong(session, isNeeded: true)
    return session
  }

  func model(of session: Fixed32) -> String? { sessions.withLock { $0.first { $0.value == session }?.key[1] } }

  /// Ends the Xet sessions of a model, so that their xorbs can be deleted to make room for the next upload.
  func endSessions(of model: String) { sessions.withLock { $0 = $0.filter { $0.key[1] != model } } }

  func source(of hash: Fixed32, for sender: Sender) -> String? { sources.withLock { $0[.content(hash, sender)] } }

  func note(_ hashes: some Sequence<Fixed32>, in model: String, for sender: Sender) {
    sources.withLock { sources in
      if sources.count >= Self.itemCount { sources = [:] }
      for hash in hashes { sources[.content(hash, sender)] = model }
    }
  }

  /// - Returns: whether any items are left.
  @discardableResult
  private func remove(where isOver: (Item) -> Bool) -> Bool {
    // Release the items outside the lock: dropping the last reference deletes the file, which can be slow.
    let (gone, isEmpty) = items.withLock { items in
      let gone = items.filter { isOver($0.value) }
      for name in gone.keys { items[name] = nil }
      return (gone, items.isEmpty)
    }
    let ended = Set(gone.keys.compactMap { if case .xorb(let session, _, _) = $0 { session } else { nil } })
    sessions.withLock { $0 = $0.filter { !ended.contains($0.value) } }
    return !isEmpty
  }

  // MARK: Files

  /// Makes a file of at most this size.
  ///
  /// - Parameter fill: gets the function that adds bytes to it.
  func write(
    _ byteCount: UInt64, onOpen: (File) -> Void = { _ in },
    _ fill: (@escaping (UnsafeRawBufferPointer) throws -> Void) throws -> Void
  ) throws -> File {
    try requireRoom(for: byteCount)
    let file = try promisedByteCount.withLock { promised -> Result<File, Obstacle> in
      if let obstacle = obstacle(to: byteCount, promised) { return .failure(obstacle) }
      promised += byteCount
      usedByteCount.add(max(byteCount, Self.leastByteCount), ordering: .relaxed)
      return .success(File(max(byteCount, Self.leastByteCount), in: self))
    }.mapError { HubError(507, text(of: $0, byteCount)) }.get()
    var written: UInt64 = 0
    defer { promisedByteCount.withLock { $0 -= byteCount - written } }
    mkdir(folder, 0o700)
    try StoreError.telling("write", file.path) {
      let out = try FileDescriptor.open(
        file.path, .writeOnly, options: [.create, .closeOnExec], permissions: .ownerReadWrite)
      onOpen(file)
      try out.closeAfter {
        try fill { [self] bytes in
          guard written + UInt64(bytes.count) <= byteCount else {
            throw HubError.bad("the upload is longer than the expected \(byteCount) bytes")
          }
          try out.writeAll(bytes)
          written += UInt64(bytes.count)
          promisedByteCount.withLock { $0 -= UInt64(bytes.count) }
        }
      }
    }
    return file
  }

  /// Estimates the bytes still to be uploaded for files of these sizes. An interrupted upload may have left some here.
  func missingByteCount(of sizes: [UInt64], for model: String, from sender: Sender) -> UInt64 {
    let own = Set(sessions.withLock { $0.filter { $0.key[1] == model }.values })
    var (counts, missing) = (
      Dictionary(sizes.map { ($0, 1) }, uniquingKeysWith: +), sizes.reduce(0) { min($0 + $1, 1 << 60) }
    )
    items.withLock { items in
      for (name, item) in items where !item.isUsed {
        switch name {
        case .content(_, sender) where counts[item.byteCount, default: 0] > 0: counts[item.byteCount]? -= 1
        case .xorb(let session, _, sender) where own.contains(session): break
        default: continue
        }
        missing -= min(missing, item.file.byteCount)
      }
    }
    return missing
  }

  func requireRoom(for byteCount: UInt64) throws(HubError) {
    if obstacle(to: byteCount, promisedByteCount.withLock { $0 }) != nil { remove(where: \.isUsed) }
    if let obstacle = obstacle(to: byteCount, 0) { throw HubError(507, text(of: obstacle, byteCount)) }
  }

  /// Why ``requireRoom(for:)`` would fail. Deletes nothing.
  func shortage(of byteCount: UInt64) -> String? {
    // Used items give way. A used content frees nothing on the disk, where it is also a file of the store.
    var freed = (limit: UInt64(0), disk: UInt64(0))
    items.withLock { items in
      for (name, item) in items where item.isUsed {
        freed.limit += item.file.byteCount
        if case .xorb = name { freed.disk += item.file.byteCount }
      }
    }
    return obstacle(to: byteCount, 0, freed: freed).map { text(of: $0, byteCount) }
  }

  private enum Obstacle: Error { case limit(used: UInt64), disk }

  private func obstacle(
    to byteCount: UInt64, _ promised: UInt64, freed: (limit: UInt64, disk: UInt64) = (0, 0)
  ) -> Obstacle? {
    let all = usedByteCount.load(ordering: .relaxed)
    if case let used = all - min(all, freed.limit),
      byteCount > limit - min(limit, used) || items.withLock({ $0.count }) >= Self.itemCount
    {
      return .limit(used: used)
    }
    return Room.spare(store).flatMap { $0 + freed.disk - min($0, promised) < byteCount ? .disk : nil }
  }

  private func text(of obstacle: Obstacle, _ byteCount: UInt64) -> String {
    switch obstacle {
    case .limit(let used):
      "no room for an upload of \(sizeText(byteCount)): unfinished uploads already use "
        + "\(sizeText(used)), and are limited to \(sizeText(limit)) and \(Self.itemCount) files "
        + "in total; `rpc-serve --http-uploads` sets the size limit"
    case .disk: "the node's disk has no room for another \(sizeText(byteCount)): its store already uses \(space().text)"
    }
  }

  /// Stores a content, hashing it as it arrives, and returns its SHA-256.
  ///
  /// - Parameters:
  ///   - expected: the SHA-256 that the content must have.
  ///   - onOpen: gets the file, which others can read while it grows.
  @discardableResult
  func receive(
    _ byteCount: UInt64, expected: Fixed32?, from sender: Sender = .unlimited, onOpen: (File) -> Void = { _ in },
    mismatch: (any Error)? = nil, _ fill: ((UnsafeRawBufferPointer) throws -> Void) throws -> Void
  ) throws -> Fixed32 {
    let (digest, blockSize, isLarge) = (SHA256(), FileSize.blockByteCount(byteCount), byteCount >= FileSize.ownFile)
    var (leaves, count) = ([Leaf](), UInt64(0))
    let file = try write(byteCount, onOpen: onOpen) { write in
      let hasher = isLarge ? Pipeline<[UInt8]>(limit: 1) { digest.update($0[...]) } : nil
      var batch: [UInt8] = []
      func flush() throws {
        let bytes = exchange(&batch, with: [])
        count += UInt64(bytes.count)
        guard let hasher else { return digest.update(bytes[...]) }
        try hasher.submit(bytes)
        leaves += Leaf.all(stride(from: 0, to: bytes.count, by: blockSize).map { bytes[$0...].prefix(blockSize) })
      }
      try fill { bytes in
        try write(bytes)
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
    guard count == byteCount else {
      throw HubError.bad("the file has \(count) bytes instead of the expected \(byteCount)")
    }
    guard hash == expected ?? hash else {
      throw mismatch ?? HubError.bad("the file's SHA-256 is \(hash), which does not match the declared hash")
    }
    add(Item(file: file, byteCount: byteCount, leaves: leaves), as: .content(hash, sender))
    return hash
  }
}
