internal import Corestore
internal import Glibc
internal import HypercoreCrypto
internal import SystemPackage

/// A file on its way into a backup. It is read twice, since the manifest with its hash comes first.
struct BackupSource {
  let file: BackupManifest.File
  let mode: UInt32
  /// Passes on the content, and returns whether it is still the same.
  private let reread: ((ArraySlice<UInt8>) throws -> Void) throws -> Bool

  init(_ name: String, at path: String, mode: UInt32) throws {
    var hash = Blake2b()
    let size = try Self.read(path) { hash.update(Array($0)) }
    file = BackupManifest.File(name: name, size: size, hash: hash.finalize32())
    self.mode = mode
    reread = { try Self.read(path, $0) == size }
  }

  /// Nil when the file is missing, or has another content than its name says.
  init?(_ pinned: PinnedFile) throws {
    var hash = Blake2b()
    guard try pinned.read({ hash.update(Array($0)) }) else { return nil }
    file = BackupManifest.File(name: pinned.name, size: pinned.byteCount, hash: hash.finalize32())
    mode = 0o444
    reread = pinned.read
  }

  func read(_ body: (ArraySlice<UInt8>) throws -> Void) throws {
    guard try reread(body) else {
      throw BackupError.unsound(detail: "\(file.name) changed while the backup was being made")
    }
  }

  private static func read(_ path: String, _ body: (ArraySlice<UInt8>) throws -> Void) throws -> UInt64 {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw BackupError.system(path: path, operation: "read", code: errno) }
    defer { close(descriptor) }
    var size: UInt64 = 0
    var buffer = [UInt8](repeating: 0, count: 1 << 17)
    while true {
      let count: Int
      do { count = try buffer.withUnsafeMutableBytes { try FileDescriptor(rawValue: descriptor).fill($0) } } catch {
        throw BackupError.system(path: path, operation: "read", code: error.systemCode)
      }
      if count == 0 { return size }
      size += UInt64(count)
      try body(buffer[..<count])
    }
  }
}
