internal import ByteCoding
public import Hypercore

/// Writes an archive, section by section. A separate thread compresses each section while the caller prepares the next
/// one.
public final class ArchiveWriter {
  /// The default compression level, a compromise between speed and size.
  public static let defaultLevel = 3

  /// The frames that were written. Belongs to the other thread until it has finished.
  private final class Written {
    var table = SeekTable()
  }

  private let pipeline: FramePipeline
  private let sink: (UnsafeRawBufferPointer) throws -> Void
  private let written = Written()
  private var index = ArchiveIndex()

  /// - Parameters:
  ///   - level: the compression level, one of `FrameCompressor.levels`.
  ///   - sink: receives the bytes of the archive. Called on the other thread until ``finish()`` is called.
  public init(level: Int = defaultLevel, _ sink: @escaping (UnsafeRawBufferPointer) throws -> Void) throws {
    self.sink = sink
    pipeline = FramePipeline(level: level) { [written] frame, contentSize in
      written.table.append(size: frame.count, contentSize: contentSize)
      try sink(frame)
    }
    try put(
      Writer.bytes { writer in
        writer.raw(HypercoreArchive.magic)
        writer.uint(HypercoreArchive.version)
      })
  }

  /// Begins a log. Its blocks follow.
  public func begin(_ head: ArchivedHead) throws {
    index.logs.append(ArchiveIndex.Log())
    try put(head.encoded())
  }

  /// Adds blocks to the log that was begun last, after its previous blocks.
  ///
  /// - Parameter proof: the `RangeProof` of these blocks.
  public func add(_ blocks: [[UInt8]], from first: UInt64, proof: [TreeNode]) throws {
    let log = index.logs.count - 1
    precondition(log >= 0 && !blocks.isEmpty && first >= index.logs[log].end, "blocks are added in order")
    index.logs[log].sections.append(first..<first + UInt64(blocks.count))
    try put(BlockSection.encode(log: log, first: first, blocks: blocks, proof: proof))
  }

  /// Writes the index and the table of frames.
  ///
  /// - Throws: the error that the sink throws, or has thrown before.
  public func finish() throws {
    try put(index.encoded())
    try pipeline.drain()
    try written.table.encoded().withUnsafeBytes { try sink($0) }
  }

  /// - Throws: the error that the sink has thrown before.
  private func put(_ content: [UInt8]) throws { try pipeline.submit(content) }
}
