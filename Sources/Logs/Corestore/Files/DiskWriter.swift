import Pipelines

/// Writes pieces of existing files on a thread of its own, past the system's cache where the file system allows it.
///
/// Filling the cache costs a download more processor time than decrypting and hashing together, and a large model would
/// push everything else out of it. Nothing here syncs.
package final class DiskWriter {
  private typealias Piece = DirectFile.Piece

  private static let jobByteCount = 2 << 20
  private let output = DirectFile()
  private let thread: Pipeline<[Piece]>
  private var waiting: [Piece] = []
  private var waitingByteCount = 0

  package init() {
    thread = Pipeline(limit: 4) { [output] pieces in
      for piece in pieces { try output.add(piece) }
      try output.flush()
    }
  }

  /// - Throws: the error of an earlier piece.
  package func write(_ bytes: ArraySlice<UInt8>, to path: String, at offset: UInt64) throws {
    waiting.append((path, offset, bytes))
    waitingByteCount += bytes.count
    if waitingByteCount >= Self.jobByteCount { try begin() }
  }

  /// Lets the thread begin with all pieces so far.
  package func begin() throws {
    guard !waiting.isEmpty else { return }
    defer { (waiting, waitingByteCount) = ([], 0) }
    try thread.submit(waiting)
  }

  /// Waits until the files have all pieces.
  package func drain() throws {
    try begin()
    try thread.drain()
    try output.close()
  }
}
