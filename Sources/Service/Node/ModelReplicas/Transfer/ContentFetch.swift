import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Registry
import Replication

/// Brings one file content of a ``FetchJob`` into the store: from a stored duplicate, or else from peers.
final class ContentFetch {
  enum Step {
    case complete
    /// The blocks to download. With `isBusy`, another step may make progress even if no block arrives.
    case wants([Range<UInt64>], isBusy: Bool)
  }

  private enum State {
    case undecided
    /// Waiting for the Merkle proofs that are needed to reuse the blocks of a duplicate.
    case proving(CoreReplicator, [RequestToken])
    case fetching(FileFetch)
    case hashing(ContentReader, SHA256)
  }

  /// The smallest duplicate worth reusing. Below this size, the proofs cost more than the download.
  private static let minimumDuplicateByteCount: UInt64 = 256 << 10

  let content: Content
  private let expected: ModelVersion.File?
  private let context: FetchJob.Context
  private var state = State.undecided
  private var staysInDatabase: Bool
  private var isHashed = false
  private var mayHaveDuplicate = true
  private(set) var isLacking = false

  private var store: Corestore { context.store }

  init(_ content: Content, _ expected: ModelVersion.File?, _ context: FetchJob.Context, staysInDatabase: Bool) {
    (self.content, self.expected, self.context, self.staysInDatabase) = (content, expected, context, staysInDatabase)
  }

  func end() {
    switch state {
    case .proving(let core, let seeks): seeks.forEach(core.cancel)
    case .fetching(let fetch): fetch.end()
    case .undecided, .hashing: break
    }
    state = .undecided
  }

  func giveUpDuplicate() -> Bool {
    guard case .proving = state else { return false }
    end()
    mayHaveDuplicate = false
    return true
  }

  var restByteCount: UInt64 {
    switch state {
    case .fetching(let fetch): fetch.restByteCount
    // Limits concurrent seeks, because the replicator scans all open ones after each proof.
    case .proving: UInt64(FileFetch.windowByteCount) / 16
    case .undecided, .hashing: content.blob.byteLength
    }
  }

  /// The disk space that the content still needs.
  func missingByteCount() throws -> UInt64 {
    guard try duplicate() == nil, try needsFile() || !content.isStored() else { return 0 }
    let size = content.blob.byteLength
    return size - min(size, (try? content.partByteCount(in: store)) ?? 0)
  }

  /// Whether the content should have a file in the store's folder, and has none. For a version, a user's file outside
  /// the store does not count.
  func needsFile() throws -> Bool {
    if case .fetching = state { return true }
    guard !staysInDatabase, content.fitsFiles, content.blob.byteLength >= Content.ownFileByteCount,
      (try? store.fileFolder()) != nil, try content.ownFile(in: store) == nil
    else { return false }
    guard try content.isStored() else { return true }
    let places = try content.places(in: store)
    return try places.isEmpty
      ? expected != nil && content.knownHash(in: store) == nil
      : expected != nil || places.contains(where: \.file.isOwned)
  }

  private func duplicate() throws -> Content? {
    guard mayHaveDuplicate, let expected, expected.byteCount >= Self.minimumDuplicateByteCount, content.fitsFiles,
      try needsFile() || !content.isStored()
    else { return nil }
    return try context.kept.duplicate(expected.hash).flatMap {
      $0.blob.blockLength == content.blob.blockLength ? $0 : nil
    }
  }

  /// Advances the fetch. The length of `log` must already cover the content's blocks.
  func step(_ work: inout Int, in log: Hypercore, of drive: Fixed32) throws -> Step {
    work -= 1
    switch state {
    case .undecided: return try decide(&work, log, drive)
    case .proving:
      guard try isProven(log) else { return .wants([], isBusy: false) }
      end()
    case .fetching(let fetch):
      switch try fetch.step(&work) {
      case .wants(let blocks): return .wants(blocks.isEmpty ? [] : [blocks], isBusy: fetch.isBusy)
      case .irregular: staysInDatabase = true
      case .complete: work -= 64
      }
      end()
    case .hashing(var reader, let hash):
      do {
        while let bytes = try reader.next() {
          hash.update(bytes[...])
          work -= 1 + bytes.count >> 14
          state = .hashing(reader, hash)
          if work <= 0 { return .wants([], isBusy: true) }
        }
        // A hash can be finalized only once, so after a failure of the store it must begin again.
        end()
        try content.note(hash: hash.finalize())
        isHashed = true
      } catch LogError.blockNotAvailable(let index, _) {
        try store.write(durability: .relaxed) { try log.clear(index..<index + 1) }
      }
      end()
    }
    return try decide(&work, log, drive)
  }

  private func decide(_ work: inout Int, _ log: Hypercore, _ drive: Fixed32) throws -> Step {
    if let duplicate = try duplicate() {
      isLacking = true
      let core = context.logs.want(log, of: drive, blocks: [])
      guard try isProven(log) else {
        let seeks = content.borders.map { core.seek(bytes: $0) { [logs = context.logs] _ in logs.onChange(drive) } }
        state = .proving(core, seeks)
        return .wants([], isBusy: false)
      }
      mayHaveDuplicate = false
      work -= Int(min(content.blob.blockLength, 1 << 20))
      if try content.adopt(duplicate, in: store) { core.logChanged() }
    }
    // A missing file may reappear. Fetching it again clears its blocks, so wait until there is a peer to fetch from.
    if try content.blob.byteLength >= Content.ownFileByteCount && store.isInMissingFile(content.blob.blocks, of: log),
      !context.logs.want(log, of: drive, blocks: []).status.peers.contains(where: \.hasSynced)
    {
      isLacking = true
      return .wants([], isBusy: false)
    }
    if try needsFile(), let crew = context.crew() {
      isLacking = true
      try forgetLostFiles(log)
      if let fetch = try FileFetch(content, in: store, crew: crew) { state = .fetching(fetch) }
      return try step(&work, in: log, of: drive)
    }
    guard try content.isStored() else {
      isLacking = true
      try forgetLostFiles(log)
      return .wants((try? content.blocks().joiningNeighbours()) ?? [content.blob.blocks], isBusy: false)
    }
    guard let expected else { return .complete }
    // The store may have a wrong hash from an earlier release, so hash the content again before reporting a mismatch.
    guard let hash = try content.knownHash(in: store), hash == expected.hash || isHashed else {
      var reader = try content.reader()
      reader.checksBlocks = true
      state = .hashing(reader, SHA256())
      return try step(&work, in: log, of: drive)
    }
    guard hash == expected.hash, try content.byteCount() == expected.byteCount else { throw expected.mismatch }
    if expected.byteCount >= Self.minimumDuplicateByteCount { try context.kept.remember(content, in: log, as: hash) }
    return .complete
  }

  private func isProven(_ log: Hypercore) throws -> Bool {
    try content.borders.allSatisfy { try log.seek(bytes: $0) != nil }
  }

  /// Clears the blocks of missing or changed files, since the replicator never requests a block marked as stored.
  private func forgetLostFiles(_ log: Hypercore) throws {
    let lost = try content.places(in: store).filter { $0.file.condition != .sound }
    guard !lost.isEmpty else { return }
    try store.write(durability: .relaxed) {
      for place in lost { try log.clear(place.blocks.clamped(to: content.blob.blocks)) }
    }
  }
}

extension Corestore {
  /// Whether any of the blocks is in a complete file that has disappeared from the store's folder.
  func isInMissingFile(_ blocks: Range<UInt64>, of log: Hypercore) throws -> Bool {
    try places(of: blocks, in: log).contains {
      $0.file.isOwned && $0.file.stamp != nil && $0.file.condition == .missing
    }
  }
}
