import ByteCoding
import Corestore
import Glibc
import Hypercore
import HypercoreArchive
import HypercoreCrypto
import TestSupport
import Testing

/// Backups and snapshots of a store whose blocks lie in its folder of files.
@Suite struct BackupFileTests {
  private let directory = TemporaryDirectory()
  private let store: Corestore
  private let log: Hypercore
  /// The log has these blocks twice, in one file, between two blocks in the database.
  private let blocks: [[UInt8]] = [Array(repeating: 1, count: 1000), Array(repeating: 2, count: 1000), [3, 4]]
  private let name: String

  init() throws {
    store = try Corestore(directory: directory.file("store"), options: StoreOptions(durability: .normal))
    log = try store.get(name: "log")
    let (content, sum, folder) = (blocks.flatMap(\.self), SHA256(), try store.fileFolder())
    sum.update(content[...])
    let hash = sum.finalize()
    name = "files/\(hash)"
    try folder.make()
    try directory.write("store/" + name, content)
    let file = folder.file(hash, byteCount: UInt64(content.count), blockByteCount: 1000)
    try log.append([[9]])
    for _ in 0..<2 { try log.append(blocks, lyingIn: file, at: 0) }
    try log.append([[9]])
  }

  private var all: [[UInt8]?] { [[9]] + blocks + blocks + [[9]] }

  private func backup(
    salvages: Bool = false, verdict: StoreInspection.Verdict = StoreInspection.strict,
    meanwhile: () throws -> Void = {}
  ) throws -> [UInt8] {
    var bytes: [UInt8] = []
    _ = try BackupWriter(store, directory: directory.file("store"), temporaryFolder: directory.path, salvages: salvages)
      .write(
        created: 0, software: "test",
        labels: { _ in
          try meanwhile()
          return .init()
        }, verdict: verdict
      ) { bytes += $0 }
    return bytes
  }

  private func reader(_ bytes: [UInt8]) throws -> BackupReader {
    var rest = bytes[...]
    return try BackupReader { buffer in
      let piece = rest.prefix(buffer.count)
      buffer.copyBytes(from: piece)
      rest = rest.dropFirst(piece.count)
      return piece.count
    }
  }

  private func restored(_ bytes: [UInt8]) throws -> [[UInt8]?] {
    try Restoration(reader(bytes), to: directory.file("copy")).asNewNode { _ in }
    return try copied()
  }

  private func copied() throws -> [[UInt8]?] {
    let copy = try Corestore(directory: directory.file("copy"), options: StoreOptions(isReadOnly: true)).get(
      key: log.key)
    return try (0..<copy.length).map { try copy.get($0) }
  }

  private func spoil() throws {
    try directory.write("store/" + name, blocks[0] + Array(repeating: 7, count: 1000) + blocks[2])
  }

  @Test func sharedFileTravelsOnce() throws {
    let bytes = try backup()
    let manifest = try reader(bytes).manifest
    #expect(manifest.files.map(\.name) == ["store.db", name] && !manifest.hasSecrets)
    #expect(try restored(bytes) == all)
  }

  @Test func fileThatIsFreedMeanwhileIsSaved() throws {
    let bytes = try backup(meanwhile: { try log.clear(0..<8) })
    #expect(access(directory.file("store/" + name), F_OK) != 0)
    #expect(try restored(bytes) == all)
  }

  @Test func fileThatChangesMeanwhileEndsTheBackup() throws {
    #expect(throws: BackupError.self) { try backup(verdict: { _ in }, meanwhile: spoil) }
  }

  @Test func soundBlocksOfADamagedFileAreSaved() throws {
    try spoil()
    #expect(throws: BackupError.self) { try backup() }
    var damaged: [UInt64?] = []
    let bytes = try backup(salvages: true, verdict: { damaged = $0.damage.map(\.firstBadBlock) })
    #expect(damaged == [2, 5])
    #expect(try restored(bytes) == all.map { $0 == blocks[1] ? nil : $0 })
  }

  @Test func damageThatNoBlockNeedsIsNone() throws {
    try spoil()
    for index in [2, 5] as [UInt64] { try log.clear(index..<index + 1) }
    #expect(try restored(backup()) == all.map { $0 == blocks[1] ? nil : $0 })
  }

  @Test func missingFileIsTold() throws {
    unlink(directory.file("store/" + name))
    #expect(throws: BackupError.self) { try backup() }
  }

  @Test(arguments: [false, true]) func copyOfTheDatabaseHasTheBlocks(isSalvage: Bool) throws {
    mkdir(directory.file("copy"), 0o700)
    let path = directory.file("copy/store.db")
    let snapshot = try Snapshot(of: store, to: path, isSalvage: isSalvage)
    for file in snapshot.files { try snapshot.absorb(file, isSalvage: isSalvage) }
    try snapshot.finish()
    #expect(try copied() == all)
    let facts = "PRAGMA user_version; SELECT contiguous_length FROM areas"
    #expect(try Command("sqlite3", ["-readonly", path, facts]).run().text == "1\n8\n")
    #expect(try Corestore.restoreSchema(directory: directory.file("copy")).isEmpty)
  }
}
