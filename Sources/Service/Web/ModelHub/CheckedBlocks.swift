import Corestore
import Hypercore
import Pipelines
import SystemPackage

/// Reads blocks from a file of the store, and verifies their hashes, for one time slice of a download.
///
/// Verifying costs more than sending. So a second thread reads ahead, and downloads of the same file share the latest
/// results: a download that is behind has less to do, and catches up.
final class CheckedBlocks {
  /// Blocks that follow each other in a file. All but the last have the same size.
  struct Run: Equatable {
    let path: String
    let offset: UInt64
    let nodes: [TreeNode]

    var byteCount: Int { nodes.reduce(0) { $0 + Int($1.size) } }

    /// The rest of the run from the block that contains byte `position`, and the offset of that byte in the block.
    func rest(from position: UInt64) -> (run: Run, skipped: Int)? {
      guard position < byteCount, case let index = position / nodes[0].size else { return nil }
      let start = index * nodes[0].size
      return (Run(path: path, offset: offset + start, nodes: Array(nodes[Int(index)...])), Int(position - start))
    }

    /// Rehashes verified bytes at `position` as a run of small blocks, so that a slow client does not cause a large
    /// block to be verified again for each small read.
    func pieces(_ bytes: ArraySlice<UInt8>, at position: UInt64) -> Run {
      let pieces = stride(from: bytes.startIndex, to: bytes.endIndex, by: pieceByteCount).map {
        bytes[$0...].prefix(pieceByteCount)
      }
      return Run(
        path: path, offset: offset + position,
        nodes: Leaf.all(pieces).map { TreeNode(index: 0, size: $0.size, hash: $0.hash) })
    }
  }

  private struct Shared {
    var readerCount = 0
    /// The recently verified runs, oldest first. `bytes` is nil while a thread is reading the run.
    var recent: [(run: Run, bytes: ArraySlice<UInt8>?)] = []
  }

  // These limits keep the blocks in memory within about 100 MiB. Fast readers take four blocks at a time, which hash
  // faster together. Readers beyond `readerCount` wait until another's time slice ends.
  private static let (fastReaderCount, readerCount, recentCount) = (8, 32, 14)
  private static let pieceByteCount = 16 << 10
  private static let shared = Monitor(Shared())

  private let isFast: Bool
  private var ahead: Pipeline<Run>?

  init() {
    isFast = Self.shared.change(when: { $0.readerCount < Self.readerCount }) {
      $0.readerCount += 1
      return $0.readerCount <= Self.fastReaderCount
    }
  }

  deinit {
    ahead = nil
    Self.shared.change {
      $0.readerCount -= 1
      if $0.readerCount == 0 { $0.recent = [] }
    }
  }

  /// Passes the verified bytes of a run to `give`, and stops before the first damaged or unreadable block.
  func read(_ whole: Run, _ give: (ArraySlice<UInt8>) throws -> Void) throws {
    guard let size = whole.nodes.first?.size, size > 0 else { return }
    let count = Int(max(1, (isFast ? 4 << 20 : 1 << 20) / max(size, 256 << 10)))
    let runs = stride(from: 0, to: whole.nodes.count, by: count).map {
      Run(path: whole.path, offset: whole.offset + UInt64($0) * size, nodes: Array(whole.nodes[$0...].prefix(count)))
    }
    if isFast, runs.count > 2, ahead == nil { ahead = Pipeline(limit: 1) { _ = Self.bytes(of: $0) } }
    for (position, run) in runs.enumerated() {
      let bytes = Self.bytes(of: run)
      // Read ahead only for one or two readers. More of them keep the processors busy anyway.
      if position + 1 < runs.count, Self.shared.change({ $0.readerCount }) <= 2 {
        try ahead?.submit(runs[position + 1])
      }
      try give(bytes)
      guard bytes.count == run.byteCount else { return }
    }
  }

  private static func bytes(of run: Run) -> ArraySlice<UInt8> {
    guard run.nodes[0].size > pieceByteCount else { return load(run) }
    let known = shared.change(when: { !$0.recent.contains { $0.bytes == nil && $0.run == run } }) { shared in
      if let found = shared.recent.first(where: { $0.run == run }) { return found.bytes }
      shared.recent = shared.recent.suffix(recentCount - 1) + [(run, nil)]
      return nil
    }
    if let known { return known }
    let bytes = load(run)
    shared.change { shared in
      guard let index = shared.recent.firstIndex(where: { $0.run == run }) else { return }
      if bytes.count == run.byteCount { shared.recent[index].bytes = bytes } else { shared.recent.remove(at: index) }
    }
    return bytes
  }

  private static func load(_ run: Run) -> ArraySlice<UInt8> {
    guard let file = try? FileDescriptor.open(run.path, .readOnly, options: .closeOnExec),
      let bytes = try? file.closeAfter({ try file.bytes(run.byteCount, from: run.offset) })
    else { return [] }
    let size = Int(run.nodes[0].size)
    let leaves = Leaf.all(stride(from: 0, to: bytes.count, by: size).map { bytes[$0...].prefix(size) })
    return bytes.prefix(zip(leaves, run.nodes).prefix { $0.matches($1) }.reduce(0) { $0 + Int($1.0.size) })
  }
}
