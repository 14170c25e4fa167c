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

  /// The names in an open folder, without `.` and `..`: all of them, or an error.
  package func names() throws -> [[UInt8]] {
    let copy = try duplicate()
    guard let stream = fdopendir(copy.rawValue) else {
      defer { try? copy.close() }
      throw Errno(rawValue: errno)
    }
    defer { closedir(stream) }
    rewinddir(stream)
    var names: [[UInt8]] = []
    while true {
      // Only this number tells a failure from the end of the folder.
      errno = 0
      guard let entry = readdir(stream) else { break }
      let name = withUnsafeBytes(of: entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
      if !name.elementsEqual(".".utf8), !name.elementsEqual("..".utf8) { names.append(name) }
    }
    guard errno == 0 else { throw Errno(rawValue: errno) }
    return names
  }
}

extension Error {
  /// The system's number for an error of a `FileDescriptor`, whose functions do not declare its type.
  package var systemCode: Int32 { (self as? Errno)?.rawValue ?? EIO }
}
