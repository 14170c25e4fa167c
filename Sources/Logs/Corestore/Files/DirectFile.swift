internal import CStatx
import Glibc
import SystemPackage

/// Writes pieces of existing files past the system's cache. It joins those that follow each other, in memory that is
/// aligned as a disk needs it. Use it on one thread at a time.
package final class DirectFile {
  package typealias Piece = (path: String, offset: UInt64, bytes: ArraySlice<UInt8>)

  private static let alignment = 4096
  /// The system hands one such page to the disk much faster than 512 small ones.
  private static let hugePage = 2 << 20
  /// A write that passes the cache by waits for the disk, which is not worth it for less.
  private static let leastDirectByteCount = 256 << 10

  private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: hugePage, alignment: hugePage)
  private var file: (path: String, descriptor: FileDescriptor)?
  private var offset: UInt64 = 0
  private var count = 0

  package init() { madvise(buffer.baseAddress, buffer.count, MADV_HUGEPAGE) }

  deinit {
    try? file?.descriptor.close()
    buffer.deallocate()
  }

  package func add(_ piece: Piece) throws {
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

  package func flush() throws {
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

  package func close() throws {
    try flush()
    guard let (path, descriptor) = file.take() else { return }
    try StoreError.telling("write", path) { try descriptor.close() }
  }

  /// Forgets what could not be written, so that it does not fail the next file, too.
  package func abandon() {
    try? file.take()?.descriptor.close()
    count = 0
  }
}
