import ByteCoding
import Corestore
import Glibc
import HTTP
import HubProtocol
import Hypercore
import Hyperdrive
import Models
import Registry
import RegistryNode
import Transport

/// Reads the files of a version from the store. Every block is verified against the Merkle tree that the version pins.
/// The node is asked to fetch missing or damaged blocks.
final class VersionFiles {
  /// How many bytes the node is asked to fetch at a time.
  private static let windowByteCount: UInt64 = 16 << 20
  private static let writeTimeoutMilliseconds: UInt64 = 30_000

  private let version: ModelVersion
  private let readerPool: StoreReaderPool
  private let mayFetch: Bool
  private var readThroughClient: ReadThroughClient?
  /// Block runs cached for the next time slice of a download, each with its offset in the content; best first.
  private var known: [(hash: Fixed32, start: UInt64, run: CheckedBlocks.Run)] = []

  init(_ version: ModelVersion, _ readerPool: StoreReaderPool, mayFetch: Bool = true) {
    var pins = version
    // Drop the file list and the message to save memory, since thousands of downloads may be waiting.
    (pins.files, pins.message) = ([], "")
    (self.version, self.readerPool, self.mayFetch) = (pins, readerPool, mayFetch)
  }

  deinit { readThroughClient?.giveBack() }

  func bytes(of file: ModelVersion.File) throws -> [UInt8] {
    var bytes: [UInt8] = []
    try read(0..<file.byteCount, of: file) { bytes += $0 }
    return bytes
  }

  func read(_ range: Range<UInt64>, of file: ModelVersion.File, _ send: (ArraySlice<UInt8>) throws -> Void) throws {
    var rest = range
    while !rest.isEmpty {
      let (start, window) = (rest.lowerBound, rest.prefix(Int(Self.windowByteCount)))
      func give(_ bytes: ArraySlice<UInt8>) throws {
        let wanted = bytes.prefix(Int(clamping: rest.upperBound - rest.lowerBound))
        if !wanted.isEmpty { try send(wanted) }
        rest = rest.dropFirst(wanted.count)
      }
      known.removeAll { $0.hash != file.hash || !($0.start..<$0.start + UInt64($0.run.byteCount)).contains(start) }
      if known.isEmpty, file.byteCount >= FileSize.ownFile,
        let (run, skipped) = try with(file, needing: window, { try Self.run(rest, of: $0.content, $1, $2) })
      {
        known = [(file.hash, start - UInt64(skipped), run)]
      }
      if let (_, first, whole) = known.first, case (let run, var skipped)? = whole.rest(from: start - first) {
        try CheckedBlocks().read(run) { block in
          let bytes = block.dropFirst(exchange(&skipped, with: 0))
          do { try give(bytes) } catch let pause as HTTPTransfer.Pause
            where known.count == 1 && pause.sentCount < bytes.count
          {
            let next = rest.lowerBound + UInt64(pause.sentCount)
            known.insert(
              (file.hash, next, whole.pieces(bytes.dropFirst(pause.sentCount).prefix(1 << 20), at: next - first)), at: 0
            )
            throw pause
          }
        }
      }
      known = Array(known.suffix(rest.lowerBound == start ? 0 : 2))
      // If the direct read gave nothing, read through the store, which handles other block layouts and detects damage.
      guard rest.lowerBound == start else { continue }
      let bytes = try with(file, needing: window) { found, _, _ in
        var (reader, bytes) = (try found.content?.reader(window.prefix(256 << 10)), [UInt8]())
        reader?.checksBlocks = true
        while let more = try reader?.next() { bytes += more }
        return bytes
      }
      guard !bytes.isEmpty else { throw file.mismatch }
      try give(bytes[...])
    }
  }

  /// The blocks of a range that lie in one file, and how many bytes of the first come before the range.
  private static func run(
    _ range: Range<UInt64>, of content: Content?, _ log: Hypercore, _ store: Corestore
  ) throws -> (CheckedBlocks.Run, Int)? {
    guard let content, content.fitsFiles,
      let (first, skipped) = try log.seek(bytes: content.blob.byteOffset + range.lowerBound),
      content.blob.blocks.contains(first), let place = try store.places(of: first..<first + 1, in: log).first
    else { return nil }
    var (nodes, byteCount) = ([TreeNode](), UInt64(0))
    for index in first..<min(place.blocks.upperBound, content.blob.blocks.upperBound) {
      guard nodes.count < 256, byteCount < skipped + min(UInt64(range.count), 4 * windowByteCount),
        byteCount == UInt64(nodes.count) * place.file.blockByteCount,
        let node = try log.treeNode(at: 2 * index), node.size <= Hypercore.maximumBlockSize
      else { break }
      nodes.append(node)
      byteCount += node.size
    }
    return (CheckedBlocks.Run(path: place.file.path, offset: place.offset(of: first), nodes: nodes), Int(skipped))
  }

  // MARK: The drive

  /// Runs `body` with a file of the drive, and again after the node has fetched what it lacked.
  ///
  /// - Parameter range: the bytes of the file to fetch if `body` finds blocks missing.
  func with<R>(
    _ file: ModelVersion.File, needing range: Range<UInt64> = 0..<0,
    _ body: (DriveFile, Hypercore, Corestore) throws -> R
  ) throws -> R {
    // A deadline for each set of missing blocks. The node may have fetched them, and still be writing them.
    var deadlines: [[Range<UInt64>]: UInt64] = [:]
    while true {
      var missing: [Range<UInt64>] = []
      let result: R? = try readerPool.borrow { member in
        let store = member.node.store
        do {
          guard let (found, log) = try open(file, in: store, &missing) else { return nil }
          do { return try body(found, log, store) } catch let error where error is LogError || error is DriveError {
            switch try found.content?.part(range) {
            case .blocks(let blocks): missing = blocks.joiningNeighbours()
            case .probably(let blocks): missing = [blocks]
            case nil: throw error
            }
          }
        } catch LogError.blockNotAvailable {}
        return nil
      }
      if let result { return result }
      guard mayFetch, TransportLoop.now < deadlines[missing] ?? .max else {
        throw HubError(503, "this node has no intact copy of \(file.path), and cannot get a copy from any of its peers")
      }
      // Poll, since no event signals that the bytes of a partial file have reached the disk.
      if deadlines[missing] != nil { usleep(20_000) }
      deadlines[missing] =
        try fetch(missing) ? deadlines[missing] ?? TransportLoop.now + Self.writeTimeoutMilliseconds : 0
    }
  }

  /// - Returns: nil when too little of the logs is here to compare them with the version.
  private func open(
    _ file: ModelVersion.File, in store: Corestore, _ missing: inout [Range<UInt64>]
  ) throws -> (DriveFile, Hypercore)? {
    guard try store.has(key: version.drive), try store.has(key: version.contents.key),
      case let drive = try Drive(key: version.drive, in: store), try drive.log.has(0),
      try version.list.isComparable(with: drive.log)
    else { return nil }
    try version.list.check(drive.log)
    guard let found = try drive.checkout(version.list.length).file(DrivePath(unchecked: Array("/\(file.path)".utf8)))
    else {
      throw file.mismatch
    }
    let log = try drive.contents()
    guard try version.contents.isComparable(with: log) else {
      missing = [version.contents.length - 1..<version.contents.length]
      return nil
    }
    try version.contents.check(log)
    if let blob = found.entry.blob, blob.isBlockMap, try !log.has(blob.blocks) {
      missing = [blob.blocks]
      return nil
    }
    try file.check(found)
    guard try found.content?.blocks().allSatisfy({ $0.upperBound <= version.contents.length }) != false else {
      throw file.mismatch
    }
    return (found, log)
  }

  /// Has the node fetch the list of files, and some blocks of the contents.
  ///
  /// - Returns: whether the node now has the blocks.
  private func fetch(_ blocks: [Range<UInt64>]) throws -> Bool {
    let damaged: [UInt64] =
      try blocks.isEmpty
      ? []
      : readerPool.borrow { member in
        let log = try member.node.store.get(key: version.contents.key)
        return try member.node.store.read {
          try blocks.joined().filter { index in
            // Skip partial files, whose bytes may not have reached the disk yet.
            try member.node.store.places(of: index..<index + 1, in: log).allSatisfy { $0.file.stamp != nil }
              && log.has(index) && log.soundBlock(index) == nil
          }
        }
      }
    if !damaged.isEmpty {
      // Clear the damaged blocks, since the node never requests a block marked as stored.
      let store = try readerPool.openToWrite()
      let log = try store.get(key: version.contents.key)
      try store.write { for range in damaged.map({ $0..<$0 + 1 }).joiningNeighbours() { try log.clear(range) } }
    }
    readThroughClient = readThroughClient ?? readerPool.readThroughClient(of: version.drive)
    if readThroughClient?.lend(blocks) == nil { readThroughClient = nil }
    return readThroughClient != nil
  }
}
