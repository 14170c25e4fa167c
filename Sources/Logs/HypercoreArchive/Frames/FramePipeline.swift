internal import Pipelines

/// Compresses pieces of data in order on a separate thread, while the caller prepares the next piece.
///
/// Only a few pieces can wait; after that ``submit(_:)`` blocks. An error of the sink ends the work, and the next call
/// of ``submit(_:)`` or ``drain()`` throws it. The sink is called on the other thread, one call at a time.
public final class FramePipeline {
  private let pipeline: Pipeline<[UInt8]>

  /// Makes a pipeline.
  ///
  /// - Parameters:
  ///   - level: one of ``FrameCompressor/levels``.
  ///   - sink: receives each frame and the size of its content.
  public init(level: Int, _ sink: @escaping (_ frame: UnsafeRawBufferPointer, _ contentSize: Int) throws -> Void) {
    let compressor = FrameCompressor(level: level)
    pipeline = Pipeline { content in try compressor.withFrame(of: content) { try sink($0, content.count) } }
  }

  /// Submits a piece for compression. Blocks while too many pieces wait.
  ///
  /// - Throws: the error that the sink threw for an earlier piece.
  public func submit(_ content: [UInt8]) throws { try pipeline.submit(content) }

  /// Waits until the sink has received all pieces.
  ///
  /// - Throws: the error that the sink threw.
  public func drain() throws { try pipeline.drain() }
}
