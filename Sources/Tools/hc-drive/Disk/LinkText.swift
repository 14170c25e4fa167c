import Glibc

/// Where a symbolic link in an open folder leads; nil when it cannot be read.
func linkText(_ name: String, in folder: Int32 = AT_FDCWD) -> String? {
  var buffer = [CChar](repeating: 0, count: 4096)
  let count = readlinkat(folder, name, &buffer, buffer.count)
  return count < 0 ? nil : String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
}
