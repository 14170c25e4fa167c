import ByteCoding
import Corestore
import DynamicCoding
import ExactText
import HyperDB
import Hyperbee
import Hypercore
import Hyperdrive
import IndexEncoder
import JSON
import Registry
import TestSupport
import Testing

/// What e2594789 added to texts, stores and databases, and its drives, as its programs use them.
@Suite struct ReleasedE2594789DataTests {
  private func entry(_ name: Value) -> Value { ["name": name, "driveKey": .fixed32(Fixed32()), "type": "t"] }

  @Test func textsAreTheirBytes() throws {
    let (composed, decomposed) = ("\u{e9}", "e\u{301}")
    #expect(!composed.isExactly(decomposed) && Set([composed, decomposed].map(ExactText.init)).count == 2)
    #expect(try JSON(parsing: #"{"\u00e9":1}"#)[decomposed] == nil)
    #expect(try String(decoding: composed.encoded()).isExactly(composed))
    #expect(throws: ByteDecodingError.self) { try String(decoding: [5, 1]) }
    let view = RegistryView(MemoryLog())
    try view.put(Entry(name: composed, driveKey: Fixed32(), type: "t"))
    #expect(try view.get(composed) != nil && view.get(decomposed) == nil)
  }

  @Test func beesTakeTexts() throws {
    let bee = Hyperbee(MemoryLog())
    for name in ["cherry", "apple", "banana"] { try bee.put(name, name.uppercased()) }
    #expect(
      try bee.entries("a"..<"c").map { [$0.keyText, $0.valueText] } == [["apple", "APPLE"], ["banana", "BANANA"]])
  }

  @Test func databasesWriteAllChangesOrNone() throws {
    struct Stop: Error {}
    let log = MemoryLog()
    let database = HyperDB(log, RegistrySpecification.database)
    try database.write { for name: Value in ["a", "b"] { try $0.insert("@registry/entry", entry(name)) } }
    #expect(throws: Stop.self) {
      try database.write {
        try $0.delete("@registry/entry", ["name": "a"])
        throw Stop()
      }
    }
    #expect(try database.count("@registry/entry") == 2)

    // A follower says that another writer has made it drop its changes.
    let follower = HyperDB(log, database.schema, autoUpdate: true)
    try follower.insert("@registry/entry", entry("lost"))
    try database.write { try $0.insert("@registry/entry", entry("c")) }
    #expect(try follower.count("@registry/entry") == 3)
    #expect(throws: DatabaseError.changed) { try follower.flush() }
  }

  @Test func blocksOfOtherWritersAreFollowed() async throws {
    let folder = TemporaryDirectory()
    let store = try Corestore(directory: folder.path)
    let log = try store.get(name: "log")
    try log.append([[1], [2]])
    var blocks: [[UInt8]] = []
    for try await block in try store.blocks(of: log, from: 1) {
      blocks.append(block)
      if blocks.count == 2 { break }
      try Corestore(directory: folder.path).get(name: "log").append([[3]])
    }
    #expect(blocks == [[2], [3]])
    withExtendedLifetime(folder) {}
  }

  @Test func pathsOfDrivesAreNormal() throws {
    #expect(try DrivePath("a//b/../c/").description == "/a/c")
    #expect(try DrivePath("c", in: DrivePath("a")).isBelow(DrivePath("/a")))
    #expect(throws: DriveError.aboveRoot("../a")) { try DrivePath("../a") }
  }

  @Test func drivesKeepFilesAndVersions() throws {
    let store = try Corestore.inMemory()
    let drive = try Drive(in: store)
    let (file, link, large) = (try DrivePath("folder/file"), try DrivePath("link"), try DrivePath("large"))
    let bytes = (0..<70_000).map(UInt8.init(truncatingIfNeeded:))
    try drive.put(file, [1], isExecutable: true, metadata: ["a": 1])
    let version = drive.version
    try drive.batch {
      try $0.put(file, [2])
      try $0.put(large, bytes)
    }
    try drive.link(link, to: "folder/file")
    #expect(try drive.file(following: link)?.content?.bytes() == [2] && drive.file(link)?.entry.link == "folder/file")
    #expect(try drive.file(large)?.content?.bytes() == bytes)
    #expect(try drive.members().map(\.isFolder) == [true, false, false])
    #expect(try drive.changes(since: version).map(\.path) == [file, large, link])
    let old = try #require(try drive.checkout(version).file(file))
    #expect(try old.content?.bytes() == [1] && old.entry.isExecutable && old.entry.metadata == ["a": 1])
    #expect(try drive.remove(file) && !drive.remove(file) && drive.file(following: link) == nil)
    #expect(try drive.unusedBlocks() == [0..<2])
    try drive.link(file, to: "/folder/file")
    #expect(throws: DriveError.self) { try drive.file(following: file) }
    #expect(throws: DriveError.notWritable) { try Drive(key: drive.key, in: Corestore.inMemory()).put(file, [3]) }
  }
}
