internal import CStatx
import Glibc
import Pipelines
import SystemPackage

/// Writes pieces of existing files on a thread of its own, past the system's cache where the file system allows it.
///
/// Filling the cache costs a download more processor time than decrypting and hashing together, and a large model would
/// push everything else out of it. Nothing here syncs.
package final class DiskWriter {
  private typealias Piece = (path: String, offset: UInt64, bytes: ArraySlice<UInt8>)

  private static let jobByteCount = 2 << 20
  private let output = Output()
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

  /// Joins pieces that follow each other in memory that is aligned as a disk needs it.
  private final class Output {
    private static let alignment = 4096
    /// The system hands one such page to the disk much faster than 512 small ones.
    private static let hugePage = 2 << 20
    /// A write that passes the cache by waits for the disk, which is not worth it for less.
    private static let leastDirectByteCount = 256 << 10

    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: hugePage, alignment: hugePage)
    private var file: (path: String, descriptor: FileDescriptor)?
    private var offset: UInt64 = 0
    private var count = 0

    init() { madvise(buffer.baseAddress, buffer.count, MADV_HUGEPAGE) }

    deinit {
      try? file?.descriptor.close()
      buffer.deallocate()
    }

    func add(_ piece: Piece) throws {
      if piece.path != file?.path {
        try close()
        let descriptor = try StoreError.telling("write", piece.path) {
          try FileDescriptor.open(piece.path, .writeOnly, options: [.noFollow, .closeOnExec])
        }
        file = (piece.path, descriptor)
      }
      if piece.offset != offset + UInt64(count) {
        try flush()
        offset = piece.offset
      }
      var rest = piece.bytes
      while !rest.isEmpty {
        let next = rest.prefix(buffer.count - count)
        next.withUnsafeBytes { UnsafeMutableRawBufferPointer(rebasing: buffer[count...]).copyMemory(from: $0) }
        count += next.count
        rest = rest.dropFirst(next.count)
        if count == buffer.count { try flush() }
      }
    }

    func flush() throws {
      guard let (path, descriptor) = file, count > 0 else { return }
      var done = 0
      if offset % UInt64(Self.alignment) == 0, count >= Self.leastDirectByteCount,
        hypertools_set_direct(descriptor.rawValue, 1) == 0
      {
        // A file system may want another alignment. Any other error comes again below.
        let whole = UnsafeRawBufferPointer(rebasing: buffer[..<(count - count % Self.alignment)])
        done = (try? descriptor.write(toAbsoluteOffset: Int64(offset), whole)) ?? 0
        _ = hypertools_set_direct(descriptor.rawValue, 0)
      }
      if done < count {
        let rest = UnsafeRawBufferPointer(rebasing: buffer[done..<count])
        _ = try StoreError.telling("write", path) {
          try descriptor.writeAll(toAbsoluteOffset: Int64(offset) + Int64(done), rest)
        }
        if rest.count >= Self.leastDirectByteCount { descriptor.beginWriting(offset..<offset + UInt64(count)) }
      }
      offset += UInt64(count)
      count = 0
    }

    func close() throws {
      try flush()
      guard let (path, descriptor) = file.take() else { return }
      try StoreError.telling("write", path) { try descriptor.close() }
    }
  }
}
