public import Hypercore
import SystemPackage

#if canImport(Glibc)
internal import Glibc
#endif

/// An open file into which the storage writes blocks of a log as they arrive, instead of into the database.
///
/// A transaction that is rolled back leaves its bytes in the file. That does no harm: only blocks that the database
/// lists count.
public struct BlockReceiver {
  /// All blocks of the file, and where it is. It has no stamp until it is complete.
  public let place: FiledBlocks
  /// The size of the complete file.
  public let byteCount: UInt64
  /// The file, open for writing.
  public let descriptor: Int32

  /// Creates a receiver. Keep the file open until ``Corestore/endReceiving()``.
  public init(_ place: FiledBlocks, byteCount: UInt64, descriptor: Int32) {
    self.place = place
    self.byteCount = byteCount
    self.descriptor = descriptor
  }

  /// Writes a block if it belongs to the file.
  ///
  /// - Returns: whether it does. A block of an unexpected size does not: its writer has cut the file in another way.
  func take(_ index: UInt64, _ bytes: ArraySlice<UInt8>) throws(StoreError) -> Bool {
    guard place.blocks.contains(index) else { return false }
    let offset = place.offset(of: index)
    guard offset < byteCount, UInt64(bytes.count) == min(place.file.blockByteCount, byteCount - offset) else {
      return false
    }
    do { try FileDescriptor(rawValue: descriptor).writeAll(toAbsoluteOffset: Int64(offset), bytes) } catch {
      if [ENOSPC, EDQUOT].contains(error.systemCode) { throw .diskFull(path: place.file.path) }
      throw .system(path: place.file.path, operation: "write", detail: "\(error)")
    }
    let end = offset + UInt64(bytes.count)
    if end % Self.writeBackStep < bytes.count || end == byteCount { Self.writeBack.request(place.file.path) }
    return true
  }

  private static let writeBack = WriteBack()
  private static let writeBackStep: UInt64 = 16 << 20
}
