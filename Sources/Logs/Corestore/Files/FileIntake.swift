package import ByteCoding
import Glibc
package import Hypercore
package import HypercoreCrypto
import Pipelines
package import SystemPackage

/// Brings files of this machine into the folder of a store, and writes only what that lacks.
///
/// The hash of a file is known only at its end. So a few samples choose the stored file that is probably the same, or
/// the part that a killed run has left of it. Reading then compares with that, instead of writing.
package final class FileIntake {
  /// An open regular file.
  package struct Source {
    package let descriptor: FileDescriptor
    /// Its name in messages.
    package let path: String
    package let byteCount: UInt64
    package let blockByteCount: Int

    package init(_ descriptor: FileDescriptor, path: String, byteCount: UInt64, blockByteCount: Int) {
      (self.descriptor, self.path, self.byteCount, self.blockByteCount) = (descriptor, path, byteCount, blockByteCount)
    }
  }

  /// A file whose bytes are on the disk of the store.
  package struct Taken {
    package let hash: Fixed32
    package let leaves: [Leaf]
    /// The part that has them; nil when the file of that hash does.
    package let part: String?
  }

  private static let chunkByteCount = 4 << 20
  private static let (sampleCount, sampleByteCount): (UInt64, UInt64) = (16, 4096)
  /// Many files can differ only between the samples, and each comparison reads the source.
  private static let twinLimit = 3

  private let folder: FileFolder
  /// The complete files by their size, until they are sampled.
  private var unsampled: [UInt64: [String]] = [:]
  /// The complete files by their samples.
  private var sampled: [Fixed32: [String]] = [:]
  /// Called with the number of bytes that were read.
  package var onRead: (Int) -> Void = { _ in }

  package init(_ folder: FileFolder) throws {
    self.folder = folder
    for name in try folder.names() where folder.isComplete(name) {
      if let size = BlockFile.Stamp(path: folder.path(name))?.byteCount { unsampled[size, default: []].append(name) }
    }
  }

  /// The part into which a file would be copied; nil when the folder probably has the file.
  package func part(for source: Source) throws -> String? {
    let sample = try Self.sample(source)
    return twins(of: sample, like: source).isEmpty ? Self.part(sample) : nil
  }

  private static func part(_ sample: Fixed32) -> String { FileFolder.copyPrefix + sample.description.prefix(32) }

  /// Copies a file unless the folder has it. The caller makes sure that it has not changed meanwhile.
  package func take(_ source: Source) throws -> Taken {
    let sample = try Self.sample(source)
    for name in twins(of: sample, like: source).suffix(Self.twinLimit).reversed() {
      let taken = try reading(name) { twin in try hash(source) { Self.has(twin, $0, at: $1) } }
      if let taken = taken ?? nil, taken.hash.description.isExactly(name) { return taken }
    }
    let (name, taken) = (Self.part(sample), try copy(source, to: Self.part(sample)))
    sampled[sample, default: []].append(taken.hash.description)
    return Taken(hash: taken.hash, leaves: taken.leaves, part: name)
  }

  /// Hashes a part that the caller has filled.
  package func take(_ source: Source, part: String) throws -> Taken {
    guard let taken = try hash(source, { _, _ in true }) else { throw Self.shrunk(source) }
    try StoreError.telling("write", source.path) { try source.descriptor.sync() }
    return Taken(hash: taken.hash, leaves: taken.leaves, part: part)
  }

  /// Takes a file that will never change, and whose hashes are known, by giving it a second name.
  package func link(_ source: Source, hash: Fixed32, leaves: [Leaf]) throws -> Taken {
    let part = FileFolder.copyPrefix + "link"
    try folder.make()
    unlink(folder.path(part))
    // Some file systems have no second names.
    guard Glibc.link(source.path, folder.path(part)) == 0 else { return try take(source) }
    try StoreError.telling("write", source.path) { try source.descriptor.sync() }
    return Taken(hash: hash, leaves: leaves, part: part)
  }

  private func copy(_ source: Source, to name: String) throws -> Taken {
    let (part, path) = (try folder.openPart(name), folder.path(name))
    return try StoreError.telling("write", path) {
      try part.closeAfter {
        var isEqualSoFar = BlockFile.Stamp(descriptor: part.rawValue)?.byteCount == source.byteCount
        if !isEqualSoFar, part.clone(source.descriptor) {
          return try take(
            Source(part, path: path, byteCount: source.byteCount, blockByteCount: source.blockByteCount), part: name)
        }
        do { try part.reserve(source.byteCount) } catch {
          // What was reserved before the disk was full would keep it so.
          unlink(path)
          throw error
        }
        let taken = try hash(source) { chunk, offset in
          isEqualSoFar = isEqualSoFar && Self.has(part, chunk, at: offset)
          if !isEqualSoFar { try part.writeAhead(chunk[...], at: offset) }
          return true
        }
        guard let taken else { throw Self.shrunk(source) }
        do { try part.sync() } catch {
          // The system reports a failed write once, and its cache would show the next run the right bytes.
          unlink(path)
          throw error
        }
        return taken
      }
    }
  }

  private static func shrunk(_ source: Source) -> StoreError {
    .system(path: source.path, operation: "read", detail: "the file became shorter while it was being read")
  }

  // MARK: Reading

  /// The leaves of a file that stays where it is.
  package func leaves(of source: Source, _ hash: SHA256? = nil) throws -> [Leaf] {
    guard let leaves = try scan(source, hash, { _, _ in true }) else { throw Self.shrunk(source) }
    return leaves
  }

  private func hash(_ source: Source, _ each: ([UInt8], UInt64) throws -> Bool) throws -> Taken? {
    let hash = SHA256()
    return try scan(source, hash, each).map { Taken(hash: hash.finalize(), leaves: $0, part: nil) }
  }

  /// Reads a file, and hashes it on another thread.
  ///
  /// - Parameter each: gets the bytes and their offset, and returns whether to go on.
  /// - Returns: nil when that did not, or the file is too short.
  private func scan(_ source: Source, _ hash: SHA256?, _ each: ([UInt8], UInt64) throws -> Bool) throws -> [Leaf]? {
    var leaves: [Leaf] = []
    let size = source.blockByteCount
    leaves.reserveCapacity(Int(source.byteCount) / size + 1)
    let hasher = Pipeline<[UInt8]> { chunk in
      hash?.update(chunk[...])
      leaves += Leaf.all(stride(from: 0, to: chunk.count, by: size).map { chunk[$0...].prefix(size) })
    }
    for offset in stride(from: 0, to: source.byteCount, by: Self.chunkByteCount) {
      let count = Int(min(source.byteCount - offset, UInt64(Self.chunkByteCount)))
      let chunk = try StoreError.telling("read", source.path) { try source.descriptor.bytes(count, from: offset) }
      guard chunk.count == count else { return nil }
      try hasher.submit(chunk)
      guard try each(chunk, offset) else { return nil }
      onRead(count)
    }
    try hasher.drain()
    return leaves
  }

  /// A file that cannot be read is written anew, like one with other bytes.
  private static func has(_ file: FileDescriptor, _ chunk: [UInt8], at offset: UInt64) -> Bool {
    guard let found = try? file.bytes(chunk.count, from: offset), found.count == chunk.count else { return false }
    return memcmp(found, chunk, chunk.count) == 0
  }

  // MARK: Samples

  private static func sample(_ source: Source) throws -> Fixed32 {
    var hasher = Blake2b()
    hasher.update(source.byteCount)
    let room = source.byteCount - min(source.byteCount, sampleByteCount)
    for step in 0..<sampleCount {
      let offset = step + 1 == sampleCount ? room : room / (sampleCount - 1) * step
      hasher.update(
        try StoreError.telling("read", source.path) { try source.descriptor.bytes(Int(sampleByteCount), from: offset) })
    }
    return hasher.finalize32()
  }

  private func twins(of sample: Fixed32, like source: Source) -> [String] {
    for name in unsampled.removeValue(forKey: source.byteCount) ?? [] {
      let found = try? reading(name) {
        try Self.sample(Source($0, path: name, byteCount: source.byteCount, blockByteCount: 1))
      }
      if let found { sampled[found, default: []].append(name) }
    }
    return sampled[sample] ?? []
  }

  /// Returns nil when the file cannot be opened.
  private func reading<R>(_ name: String, _ body: (FileDescriptor) throws -> R) throws -> R? {
    guard let file = try? FileDescriptor.open(folder.path(name), .readOnly, options: [.noFollow, .closeOnExec])
    else { return nil }
    defer { try? file.close() }
    return try body(file)
  }
}
