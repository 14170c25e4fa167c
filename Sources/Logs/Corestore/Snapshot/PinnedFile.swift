package import ByteCoding
import HypercoreCrypto
import SystemPackage

/// A complete file of a store's ``FileFolder``. While it is held open, it can be read even if the store deletes it.
package final class PinnedFile {
  /// The path below the store's folder.
  package let name: String
  package let byteCount: UInt64
  let path: String
  private let hash: Fixed32
  private var state = State.missing

  private enum State {
    case missing
    case held(FileDescriptor)
    /// It was there, but this process may not hold so many files open.
    case loose
  }

  /// The SHA-256 that a path below a store's folder promises; nil when it is not that of a complete file.
  package static func hash(inName name: String) -> Fixed32? {
    let hash = Hex.decode(String(name.dropFirst(FileFolder.name.count + 1))).flatMap { Fixed32($0) }
    return hash.flatMap { name.isExactly("\(FileFolder.name)/\($0)") ? $0 : nil }
  }

  init?(_ name: String, byteCount: UInt64, in folder: FileFolder) {
    guard let hash = Self.hash(inName: name) else { return nil }
    (self.name, self.byteCount, self.hash, path) = (name, byteCount, hash, folder.path(hash.description))
  }

  deinit { if case .held(let file) = state { try? file.close() } }

  var isMissing: Bool { if case .missing = state { true } else { false } }

  /// Looks for the file, and returns whether it is there.
  func find(holding: Bool) throws -> Bool {
    guard let file = try open() else { return false }
    if !holding { try? file.close() }
    state = holding ? .held(file) : .loose
    return true
  }

  /// Passes on the content in pieces, and returns whether it is the one that the name promises.
  package func read(_ body: (ArraySlice<UInt8>) throws -> Void) throws -> Bool {
    let found = SHA256()
    let step: UInt64 = 1 << 20
    for offset in stride(from: 0, to: byteCount, by: Int(step)) {
      guard let bytes = try piece(at: offset, count: Int(min(step, byteCount - offset))) else { return false }
      found.update(bytes[...])
      try body(bytes[...])
    }
    return try found.finalize() == hash && piece(at: byteCount, count: 1) == nil
  }

  /// Nil where the file is too short, or the disk cannot read it.
  func piece(at offset: UInt64, count: Int) throws -> [UInt8]? {
    func read(_ file: FileDescriptor) -> [UInt8]? {
      (try? file.bytes(count, from: offset)).flatMap { $0.count == count ? $0 : nil }
    }
    switch state {
    case .missing: return nil
    case .held(let file): return read(file)
    case .loose:
      guard let file = try open() else { throw StoreUnavailable.changed(path) }
      defer { try? file.close() }
      return read(file)
    }
  }

  private func open() throws -> FileDescriptor? {
    try StoreError.telling("read", path) {
      do { return try FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .nonBlocking]) } catch Errno
        .noSuchFileOrDirectory
      {
        return nil
      }
    }
  }
}
