import Glibc
package import SystemPackage

extension FileDescriptor {
  /// Reads until the buffer is full or the file ends, and returns the number of bytes.
  ///
  /// - Parameter offset: where to read; nil for where the descriptor is.
  package func fill(_ buffer: UnsafeMutableRawBufferPointer, from offset: UInt64? = nil) throws -> Int {
    var filled = 0
    while filled < buffer.count {
      let rest = UnsafeMutableRawBufferPointer(rebasing: buffer[filled...])
      let count =
        try offset.map { try read(fromAbsoluteOffset: Int64($0) + Int64(filled), into: rest) } ?? read(into: rest)
      if count == 0 { break }
      filled += count
    }
    return filled
  }

  /// The next `count` bytes, or those from an offset; fewer where the file ends.
  package func bytes(_ count: Int, from offset: UInt64? = nil) throws -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
      filled = try fill(UnsafeMutableRawBufferPointer(buffer.extracting(..<count)), from: offset)
    }
  }
}

extension Error {
  /// The system's number for an error of a `FileDescriptor`, whose functions do not declare its type.
  package var systemCode: Int32 { (self as? Errno)?.rawValue ?? EIO }
}
