import ByteCoding
import Glibc
import HypercoreCrypto
import Synchronization
import SystemPackage

/// An immutable sorted run, as in an LSM tree: the last change of each key in a range of the view's blocks. Any thread
/// may read it.
///
/// The file holds the ``Chunk``s, a directory (origin, places, checksums), the hash of the directory, and its size in 8
/// bytes. Files are never synced: hashes and checksums reveal what a crash has left incomplete.
final class Run: Sendable {
  struct Damage: Error {}

  /// Which blocks of which view a run stands for, and by which definition its records were read.
  struct Origin: Equatable {
    let definition: Fixed32
    let blocks: Range<UInt64>
    /// The tree hash of the view at the end of these blocks.
    let treeHash: Fixed32
  }

  struct Place {
    let firstKey: [UInt8]
    let (offset, byteCount, abbreviationCount, textCount, count): (Int, Int, Int, Int, Int)
    let trigrams: Trigrams
    /// Zero in a run in memory.
    var hash = Fixed32()
  }

  /// The checksums of a chunk, and of the two sections that a query can read alone.
  private typealias Checksums = (whole: ChunkChecksum, abbreviations: ChunkChecksum, text: ChunkChecksum)

  private enum Source {
    case file(FileDescriptor, [Checksums])
    case memory([Chunk])
  }

  private static let chunkByteCount = 24 << 10
  private static let format = "hypertools index 2"

  let origin: Origin
  let places: [Place]
  private let source: Source
  private let damage = Atomic(false)

  var byteCount: Int { places.last.map { $0.offset + $0.byteCount } ?? 0 }
  var isDamaged: Bool { damage.load(ordering: .relaxed) }

  /// - Parameter file: where to write; the run closes it. Nil for a run in memory.
  init(_ origin: Origin, in file: FileDescriptor?, rows next: () throws -> Row?) throws {
    var (places, chunks, rows, size) = ([Place](), [Chunk](), [Row](), 0)
    var (source, sums) = (Source?.none, [Checksums]())
    // Hashing is much of the work, and several chunks at once take little longer than one.
    var unhashed: [[UInt8]] = []
    func hashChunks() {
      let first = places.count - unhashed.count
      for (number, hash) in Blake2b.hashes(of: unhashed).enumerated() { places[first + number].hash = hash }
      unhashed.removeAll()
    }
    func endChunk() throws {
      guard let first = rows.first, case let chunk = Chunk(rows) else { return }
      places.append(
        Place(
          firstKey: Array(first.key), offset: places.last.map { $0.offset + $0.byteCount } ?? 0,
          byteCount: chunk.bytes.count, abbreviationCount: chunk.abbreviationCount, textCount: chunk.textCount,
          count: chunk.count,
          trigrams: Trigrams(of: chunk.bytes.suffix(chunk.textCount))))
      if let file {
        try file.writeAll(chunk.bytes)
        sums.append(Self.checksums(chunk.bytes, places[places.count - 1]))
        unhashed.append(chunk.bytes)
        if unhashed.count == MerkleHash.laneCount { hashChunks() }
      } else {
        chunks.append(chunk)
      }
      rows.removeAll(keepingCapacity: true)
      size = 0
    }
    do {
      while let row = try next() {
        rows.append(row)
        size += row.byteCount
        if size >= Self.chunkByteCount { try endChunk() }
      }
      try endChunk()
      if let file {
        hashChunks()
        let directory = Self.directory(origin, places, sums)
        try file.writeAll(
          directory + Blake2b.hash(directory).bytes + Writer.bytes { $0.uint64(UInt64(directory.count)) })
        source = .file(file, sums)
      }
    } catch {
      try? file?.close()
      throw error
    }
    (self.origin, self.places, self.source) = (origin, places, source ?? .memory(chunks))
  }

  /// Opens the file of a run.
  ///
  /// - Parameter verifiesAll: whether to hash all chunks now. Otherwise damage shows when a chunk is read.
  init(path: String, verifiesAll: Bool) throws {
    let file = try FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .nonBlocking])
    do {
      let end = Int(try file.seek(offset: 0, from: .end)) - 40
      let tail = try Self.read(file, at: end, count: 40)
      let size = Int(clamping: tail.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 32, as: UInt64.self) })
      let directory = try Self.read(file, at: end - min(size, end + 1), count: size)
      guard Blake2b.hash(directory).bytes == Array(tail[..<32]) else { throw Damage() }
      let (origin, places, stored) = try Self.decode(directory)
      let sums = try verifiesAll || stored.count != places.count ? Self.check(places, in: file) : stored
      (self.origin, self.places, source) = (origin, places, .file(file, sums))
    } catch {
      try? file.close()
      throw error
    }
  }

  deinit { if case .file(let file, _) = source { try? file.close() } }

  private static func check(_ places: [Place], in file: FileDescriptor) throws -> [Checksums] {
    try places.map { place in
      let bytes = try read(file, at: place.offset, count: place.byteCount)
      guard Blake2b.hash(bytes) == place.hash else { throw Damage() }
      return checksums(bytes, place)
    }
  }

  private static func checksums(_ bytes: [UInt8], _ place: Place) -> Checksums {
    let abbreviations = bytes.dropLast(place.textCount).suffix(place.abbreviationCount)
    return (ChunkChecksum(bytes[...]), ChunkChecksum(abbreviations), ChunkChecksum(bytes.suffix(place.textCount)))
  }

  private static func directory(_ origin: Origin, _ places: [Place], _ sums: [Checksums]) -> [UInt8] {
    Writer.bytes { writer in
      writer.string(format)
      for hash in [origin.definition, origin.treeHash] { writer.fixed32(hash) }
      for number in [origin.blocks.lowerBound, UInt64(origin.blocks.count), UInt64(places.count)] {
        writer.uint(number)
      }
      for place in places {
        writer.buffer(place.firstKey)
        for number in [place.offset, place.byteCount, place.abbreviationCount, place.textCount, place.count] {
          writer.uint(UInt64(number))
        }
        writer.buffer(place.trigrams.bits)
        writer.fixed32(place.hash)
      }
      for sum in sums.flatMap({ [$0.whole, $0.abbreviations, $0.text] }) { sum.encode(into: &writer) }
    }
  }

  private static func decode(_ directory: [UInt8]) throws -> (Origin, [Place], [Checksums]) {
    var reader = Reader(directory.span.bytes)
    guard try reader.string() == format else { throw Damage() }
    let (definition, treeHash, start) = (try reader.fixed32(), try reader.fixed32(), try reader.uint())
    let origin = Origin(definition: definition, blocks: start..<start + (try reader.uint()), treeHash: treeHash)
    var places: [Place] = []
    for _ in 0..<(try reader.count(minimumSize: 37)) {
      places.append(
        Place(
          firstKey: try reader.buffer(), offset: Int(try reader.uint()), byteCount: Int(try reader.uint()),
          abbreviationCount: Int(try reader.uint()), textCount: Int(try reader.uint()), count: Int(try reader.uint()),
          trigrams: Trigrams(bits: try reader.buffer()), hash: try reader.fixed32()))
    }
    // A run that an earlier release has stored may have no checksums.
    var sums: [Checksums] = []
    while let whole = try? ChunkChecksum(from: &reader) {
      sums.append((whole, try ChunkChecksum(from: &reader), try ChunkChecksum(from: &reader)))
    }
    return (origin, places, sums)
  }

  private static func read(_ file: FileDescriptor, at offset: Int, count: Int) throws -> [UInt8] {
    guard offset >= 0 else { throw Damage() }
    let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
      filled = max(0, pread(file.rawValue, buffer.baseAddress, count, offset))
    }
    guard bytes.count == count else { throw Damage() }
    return bytes
  }

  // MARK: Reading

  func chunk(_ index: Int) throws(Damage) -> Chunk {
    switch source {
    case .memory(let chunks): return chunks[index]
    case .file(let file, let sums):
      let place = places[index]
      let bytes = try read(file, at: place.offset, count: place.byteCount, sums[index].whole)
      return try checked(
        Chunk(bytes, count: place.count, abbreviationCount: place.abbreviationCount, textCount: place.textCount))
    }
  }

  /// The abbreviated keys of all rows of a chunk.
  func abbreviations(_ index: Int) throws(Damage) -> ArraySlice<UInt8> {
    let place = places[index]
    switch source {
    case .memory(let chunks): return chunks[index].allAbbreviations
    case .file(let file, let sums):
      let offset = place.offset + place.byteCount - place.textCount - place.abbreviationCount
      return try read(file, at: offset, count: place.abbreviationCount, sums[index].abbreviations)[...]
    }
  }

  /// The texts of all rows of a chunk.
  func text(_ index: Int) throws(Damage) -> ArraySlice<UInt8> {
    let place = places[index]
    switch source {
    case .memory(let chunks): return chunks[index].bytes.suffix(place.textCount)
    case .file(let file, let sums):
      let offset = place.offset + place.byteCount - place.textCount
      return try read(file, at: offset, count: place.textCount, sums[index].text)[...]
    }
  }

  private func read(_ file: FileDescriptor, at offset: Int, count: Int, _ sums: ChunkChecksum) throws(Damage) -> [UInt8]
  {
    try checked((try? Self.read(file, at: offset, count: count)).flatMap { ChunkChecksum($0[...]) == sums ? $0 : nil })
  }

  private func checked<Part>(_ part: Part?) throws(Damage) -> Part {
    if let part { return part }
    damage.store(true, ordering: .relaxed)
    throw Damage()
  }

  /// How many chunks begin with this key or an earlier one.
  func chunkCount(upTo key: ArraySlice<UInt8>) -> Int {
    key.withUnsafeBytes { key in
      places.indices.firstPlace { place in places[place].firstKey.withUnsafeBytes { compare($0, key) > 0 } }
    }
  }
}
