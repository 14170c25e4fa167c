import CompactEncoding
import Corestore
import Hypercore
import HypercoreArchive
import HypercoreCrypto
import JSON
import Pipelines
import TestSupport
import Testing
import ZstdFrames

/// Encodings, keys, logs, stores and archives, as programs of 5c7c3a2 use them.
@Suite struct Released5c7c3a2LogTests {
  private let seed = Fixed32([UInt8](repeating: 1, count: 32))!

  @Test func jsonKeepsItsOrderAndItsNumbers() throws {
    let json = try JSON(parsing: #" {"b": [1, -2.5, null, true], "a": "\u00e9\n"} "#)
    #expect(json.text() == #"{"b":[1,-2.5,null,true],"a":"é\n"}"#)
    #expect(json["b"]?[0]?.integer == 1 && json["b"]?[1]?.double == -2.5 && json["b"]?[4] == nil && json["c"] == nil)
    #expect((["a": [1]] as JSON).text(indentation: 1) == "{\n \"a\": [\n  1\n ]\n}")
    for text in ["", "{", "[1,]", "1 2", "nul"] { #expect(throws: JSONError.self) { try JSON(parsing: text) } }
  }

  @Test func valuesHaveTheirCompactBytes() throws {
    let cases: [(String, Value, String)] = [
      ("uint", 252, "fc"), ("uint", 253, "fdfd00"), ("uint", 65536, "fe00000100"), ("int", -1, "01"),
      ("string", "é", "02c3a9"), ("bool", true, "01"), ("array(uint)", [1, 2], "020102"),
    ]
    for (name, value, hex) in cases {
      let codec = try #require(Codec(name))
      #expect(try Hex.encode(codec.encode(value)) == hex)
      #expect(try codec.decode(#require(Hex.decode(hex))) == value)
    }
    #expect(throws: EncodingError.self) { try Codec("uint")?.encode("text") }
    #expect(throws: DecodingError.outOfBounds(needed: 2, remaining: 1)) { try Codec("uint")?.decode([0xfd, 1]) }
    #expect(Codec("nothing") == nil && Hex.decode("abc") == nil && Fixed32([1]) == nil)
  }

  @Test func keysSignAndHaveNames() throws {
    let pair = KeyPair(seed: seed)
    #expect(Hex.encode(pair.publicKey.bytes) == "8a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c")
    #expect(verifySignature(pair.sign([1]), of: [1], publicKey: pair.publicKey))
    #expect(!verifySignature(pair.sign([1]), of: [2], publicKey: pair.publicKey))
    #expect(
      Hex.encode(discoveryKey(of: seed).bytes) == "1624ec2f8e32de3e5d060a240ff6a0193d6b35d44d173311958dec134fd9bba4")
    let name = KeyIdentifier.encode(seed)
    #expect(name == "yryonyebyryonyebyryonyebyryonyebyryonyebyryonyebyryo")
    for text in [name, "pear://" + name, Hex.encode(seed.bytes)] { #expect(try KeyIdentifier.decode(text) == seed) }
    #expect(throws: KeyIdentifierError.self) { try KeyIdentifier.decode("short") }
  }

  @Test func logsGrowAndShrink() throws {
    let log = try Corestore.inMemory(primaryKey: seed).get(name: "log")
    #expect(try log.append([[1], [], [2, 3]]) == 3)
    #expect(KeyIdentifier.encode(log.key) == "jd8kw3yhhmfhmhsc7jywreujmz41cxx7ow6ewbrx54rwj6ksfn5y")
    #expect(try Hex.encode(log.treeHash().bytes) == "fa4040f4541210b0dc6099206b5f54dea21f39fe56ee98b8099e8451a95dabe2")
    #expect(try log.byteLength == 3 && log.byteOffset(of: 2) == 1 && log.seek(bytes: 2)?.index == 2)
    #expect(throws: LogError.blockNotAvailable(index: 3, length: 3)) { try log.block(at: 3) }
    let snapshot = try log.snapshot()
    try log.append(block: [4])
    #expect(snapshot.length == 3 && log.length == 4)
    try log.truncate(to: 2)
    #expect(log.length == 2 && log.fork == 1)
    try log.clear(0..<1)
    #expect(try log.get(0) == nil && log.get(1) == [] && log.contiguousLength == 0)
    #expect(throws: SessionError.notWritable) { try log.session(isReadOnly: true).append([[5]]) }
    log.close()
    #expect(throws: SessionError.self) { try log.append([[5]]) }
  }

  @Test func blocksTravelWithProofs() throws {
    let log = try Corestore.inMemory().get(name: "log")
    try log.append([[1], [2], [3]])
    let copy = try Corestore.inMemory().get(key: log.key)
    let request = ProofRequest(block: .init(index: 1, nodes: 0), upgrade: .init(start: 0, length: 3), manifest: true)
    var forged = try log.proof(for: request)
    forged.block?.value = [9]
    #expect(throws: (any Error).self) { try copy.apply(forged) }
    #expect(copy.length == 0)
    #expect(try copy.apply(log.proof(for: request)))
    #expect(try copy.length == 3 && copy.get(1) == [2] && !copy.has(0) && !copy.isWritable)
  }

  @Test func storesKeepWhatWasCommitted() throws {
    struct Stop: Error {}
    let folder = TemporaryDirectory()
    let store = try Corestore(directory: folder.file("store"), primaryKey: seed)
    let log = try store.get(name: "log")
    try log.append([[1]])
    try log.setUserData("note", [7])
    #expect(throws: Stop.self) {
      try store.write {
        try log.append([[2]])
        throw Stop()
      }
    }
    let again = try Corestore(directory: folder.file("store"))
    let read = try again.get(name: "log", create: false)
    #expect(try read.key == log.key && read.length == 1 && read.userData("note") == [7])
    #expect(try !again.has(name: "other") && again.namespace("other").get(name: "log").key != log.key)
    #expect(throws: SessionError.storageEmpty) { try again.get(name: "other", create: false) }
    #expect(throws: StoreError.self) { try Corestore(directory: folder.file("store"), primaryKey: Fixed32()) }
  }

  @Test func archivesCarryLogs() throws {
    let store = try Corestore.inMemory()
    let log = try store.get(name: "log")
    try log.append([[1], [2, 3]])
    var archive: [UInt8] = []
    let writer = try ArchiveWriter(level: 1) { archive += Array($0) }
    try LogExport(log, in: store, name: nil).write(to: writer)
    try writer.finish()

    let other = try Corestore.inMemory()
    func take(_ bytes: ArraySlice<UInt8>) throws -> [UInt64] {
      var rest = bytes
      let reader = try ArchiveReader { buffer in
        let piece = rest.prefix(buffer.count)
        buffer.copyBytes(from: piece)
        rest = rest.dropFirst(piece.count)
        return piece.count
      }
      return try ArchiveImport.run(reader, into: other, isDryRun: false).map(\.blocks)
    }
    #expect(throws: ArchiveError.self) { try take(archive.dropLast(archive.count / 2)) }
    #expect(try !other.has(key: log.key))
    #expect(try take(archive[...]) == [2] && take(archive[...]) == [0])
    #expect(try other.get(key: log.key).block(at: 1) == [2, 3])
  }

  @Test func framesAndPipelinesKeepTheirContents() throws {
    let content = [UInt8](repeating: 5, count: 1000)
    try FrameCompressor().withFrame(of: content) { frame in
      let found = try FrameDecompressor(limit: 1000).content(of: frame, at: 0)
      #expect(found == content)
      #expect(throws: FrameError.self) { try FrameDecompressor(limit: 999).content(of: frame, at: 0) }
    }
    var pieces: [Int] = []
    let pipeline = Pipeline<Int> { pieces.append($0) }
    for piece in 1...5 { try pipeline.submit(piece) }
    try pipeline.drain()
    #expect(pieces == [1, 2, 3, 4, 5])
  }
}
