import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Registry
import Replication

/// One content of a ``FetchJob``, on its way into the store: from an equal one that is there, or else from peers.
final class ContentFetch {
  enum Step {
    case complete
    /// `isBusy`: it may get further even if no block arrives.
    case wants([Range<UInt64>], isBusy: Bool)
  }

  private enum State {
    case undecided
    /// It waits for the proofs with which it can take the blocks of a twin.
    case proving(CoreReplicator, [RequestToken])
    case fetching(FileFetch)
    case hashing(ContentReader, SHA256)
  }

  /// The proofs for a smaller twin cost more than its bytes.
  private static let twinByteCount: UInt64 = 256 << 10

  let content: Content
  private let expected: ModelVersion.File?
  private let means: FetchJob.Means
  private var state = State.undecided
  private var staysInDatabase: Bool
  private var isHashed = false
  private var mayHaveTwin = true
  private(set) var isLacking = false

  private var store: Corestore { means.store }

  init(_ content: Content, _ expected: ModelVersion.File?, _ means: FetchJob.Means, staysInDatabase: Bool) {
    (self.content, self.expected, self.means, self.staysInDatabase) = (content, expected, means, staysInDatabase)
  }

  func end() {
    switch state {
    case .proving(let core, let seeks): seeks.forEach(core.cancel)
    case .fetching(let fetch): fetch.end()
    case .undecided, .hashing: break
    }
    state = .undecided
  }

  func giveUpTwin() -> Bool {
    guard case .proving = state else { return false }
    end()
    mayHaveTwin = false
    return true
  }

  var restByteCount: UInt64 {
    switch state {
    case .fetching(let fetch): fetch.restByteCount
    // The replicator looks at all open seeks after each proof.
    case .proving: UInt64(FileFetch.windowByteCount) / 16
    case .undecided, .hashing: content.blob.byteLength
    }
  }

  /// The room that it needs on the disk.
  func missingByteCount() throws -> UInt64 {
    guard try twin() == nil, try needsFile() || !content.isStored() else { return 0 }
    let size = content.blob.byteLength
    return size - min(size, (try? content.partByteCount(in: store)) ?? 0)
  }

  /// Whether it belongs into the store's folder, and is not there. For a version, a file of the user does not count.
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

  private func twin() throws -> Content? {
    guard mayHaveTwin, let expected, expected.byteCount >= Self.twinByteCount, content.fitsFiles,
      try needsFile() || !content.isStored()
    else { return nil }
    return try means.kept.twin(expected.hash).flatMap { $0.blob.blockLength == content.blob.blockLength ? $0 : nil }
  }

  /// Call it once the log is long enough.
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
    if let twin = try twin() {
      isLacking = true
      let core = means.logs.want(log, of: drive, blocks: [])
      guard try isProven(log) else {
        let seeks = content.borders.map { core.seek(bytes: $0) { [logs = means.logs] _ in logs.onChange(drive) } }
        state = .proving(core, seeks)
        return .wants([], isBusy: false)
      }
      mayHaveTwin = false
      work -= Int(min(content.blob.blockLength, 1 << 20))
      if try content.adopt(twin, in: store) { core.logChanged() }
    }
    // A missing file may come back. To fetch it, the store must forget it, so that waits for a peer.
    if try content.blob.byteLength >= Content.ownFileByteCount && store.isInMissingFile(content.blob.blocks, of: log),
      !means.logs.want(log, of: drive, blocks: []).status.peers.contains(where: \.hasSynced)
    {
      isLacking = true
      return .wants([], isBusy: false)
    }
    if try needsFile(), let crew = means.crew() {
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
    // Earlier releases could note a wrong hash.
    guard let hash = try content.knownHash(in: store), hash == expected.hash || isHashed else {
      var reader = try content.reader()
      reader.checksBlocks = true
      state = .hashing(reader, SHA256())
      return try step(&work, in: log, of: drive)
    }
    guard hash == expected.hash, try content.byteCount() == expected.byteCount else { throw expected.mismatch }
    if expected.byteCount >= Self.twinByteCount { try means.kept.remember(content, in: log, as: hash) }
    return .complete
  }

  private func isProven(_ log: Hypercore) throws -> Bool {
    try content.borders.allSatisfy { try log.seek(bytes: $0) != nil }
  }

  /// The replicator asks for no block that it believes to have.
  private func forgetLostFiles(_ log: Hypercore) throws {
    let lost = try content.places(in: store).filter { $0.file.condition != .sound }
    guard !lost.isEmpty else { return }
    try store.write(durability: .relaxed) {
      for place in lost { try log.clear(place.blocks.clamped(to: content.blob.blocks)) }
    }
  }
}

extension Corestore {
  /// Whether some of the blocks belong into a complete file of the store's folder, which is not there.
  func isInMissingFile(_ blocks: Range<UInt64>, of log: Hypercore) throws -> Bool {
    try places(of: blocks, in: log).contains {
      $0.file.isOwned && $0.file.stamp != nil && $0.file.condition == .missing
    }
  }
}
