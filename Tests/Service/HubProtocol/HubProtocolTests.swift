import ByteCoding
import Definitions
import HubProtocol
import HypercoreCrypto
import TestSupport
import Testing

@Suite struct HubProtocolTests {
  @Test func pathsHaveTheirMeanings() {
    func meanings(_ path: String) -> [HubRoute] {
      HubRoute.meanings("HEAD", path.split(separator: "/").map(String.init))
    }
    #expect(meanings("gpt2/resolve/main/a/b") == [.model("gpt2", .file(revision: "main", path: "a/b"))])
    #expect(meanings("api/models/me/refs") == [.model("me/refs", .information(revision: "main")), .model("me", .refs)])
    #expect(meanings("api/spaces/a") == [.unknown])
    for path in ["", "status", "entries/a/resolve/main/b", "me/kimi", "me/kimi/resolve/main"] {
      #expect(meanings(path).isEmpty, "\(path)")
    }
  }

  @Test func namesAreThoseOfTheClients() {
    for name in ["gpt2", "a/b", "A_1/b-c.d"] { #expect(HubName.isValid(name), "\(name)") }
    for name in ["", "a/", "a/b/c", "-a/b", "a/b.", "a/b--c", "a/b..c", "a/b.git", "é/b", "a b/c", "api/b"] {
      #expect(!HubName.isValid(name), "\(name)")
    }
  }

  @Test func rangesStayWithinTheFile() {
    let cases: [(String, ByteRange)] = [
      ("bytes=2-4", .part(2..<5)), ("bytes=2-", .part(2..<10)), ("bytes=-3", .part(7..<10)),
      ("bytes=-30", .part(0..<10)),
      ("bytes=9-99999999999999999999", .part(9..<10)), ("bytes=10-", .outside), ("bytes=-0", .outside),
      ("bytes=4-2", .whole), ("bytes=1-2,4-5", .whole), ("bytes=-", .whole), ("lines=1-2", .whole),
    ]
    for (field, range) in cases { #expect(ByteRange(field, byteCount: 10) == range, "\(field)") }
  }

  @Test func commitIsReadInAnyPieces() throws {
    let text = """
      {"key":"header","value":{"summary":"one","description":"two"}}\r

      {"key":"file","value":{"path":"\u{e9}","encoding":"base64","content":"YQ=="}}
      {"key":"file","value":{"path":"e\u{301}","encoding":"base64","content":"Yg=="}}
      """
    for size in 1...40 {
      var (commit, rest) = (Commit(), Array(text.utf8)[...])
      while !rest.isEmpty {
        try commit.read(rest.prefix(size), keep: SHA256.hash)
        rest = rest.dropFirst(size)
      }
      try commit.end(keep: SHA256.hash)
      #expect(commit.message == "one\n\ntwo")
      #expect(try commit.apply(to: []) { _ in 1 }.map(\.hash) == [SHA256.hash([98]), SHA256.hash([97])])
    }
  }

  @Test func tooManyFilesAreRefusedWhileTheyArrive() throws {
    var commit = Commit()
    try commit.read(Array(#"{"key":"header","value":{}}"#.utf8) + [10], keep: SHA256.hash)
    let line = Array(#"{"key":"deletedFile","value":{"path":"\#(String(repeating: "a", count: 1_000))"}}"#.utf8) + [10]
    let error = #expect(throws: HubError.self) { for _ in 0..<3_000 { try commit.read(line, keep: SHA256.hash) } }
    #expect(error?.status == 413)
  }

  /// A frame with one block that is not compressed.
  private func chunk(kind: UInt8, _ bytes: [UInt8], claiming size: Int? = nil) -> [UInt8] {
    let frame = [0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82, UInt8(bytes.count), 0, 0, 0x80] + bytes + [0, 0, 0, 0]
    let stored = kind == 0 ? bytes : frame
    return [0, UInt8(stored.count), 0, 0, kind, UInt8(size ?? bytes.count), 0, 0] + stored
  }

  private func decode(_ bytes: [UInt8], inPiecesOf size: Int = 1_000) throws -> [[UInt8]] {
    var xorb = Xorb()
    for start in stride(from: 0, to: bytes.count, by: size) {
      try bytes[start...].prefix(size).withUnsafeBytes { try xorb.read($0) }
    }
    try xorb.checkEnd()
    let decoder = ChunkDecoder()
    return try xorb.chunks.map {
      try decoder.decode($0, Array(bytes[Int($0.offset)...].prefix(Int($0.storedByteCount))))
    }
  }

  @Test func chunksOfAllKindsAreDecoded() throws {
    let bytes = chunk(kind: 0, [1, 2]) + chunk(kind: 1, [3, 4, 5]) + chunk(kind: 2, [0, 4, 1, 5, 2, 3])
    for size in 1...20 { #expect(try decode(bytes, inPiecesOf: size) == [[1, 2], [3, 4, 5], [0, 1, 2, 3, 4, 5]]) }
    let wrong = [
      Array(bytes.dropLast()), bytes + [0], chunk(kind: 3, [1]), chunk(kind: 0, [1], claiming: 2),
      chunk(kind: 1, [1, 2], claiming: 1), chunk(kind: 1, [1], claiming: 2), [0, 1, 0, 0, 1, 0, 0, 16, 0],
    ]
    for bytes in wrong { #expect(throws: HubError.self, "\(bytes)") { try decode(bytes) } }
  }

  @Test func shardNamesChunksAndHashes() throws {
    func record(_ name: [UInt8], _ numbers: [UInt32]) -> [UInt8] {
      let rest = numbers.flatMap { number in (0..<4).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) } }
      return Array((name + [UInt8](repeating: 0, count: 32)).prefix(32))
        + (rest + [UInt8](repeating: 0, count: 16)).prefix(16)
    }
    let records = [
      record(Array("HFRepoMetaData".utf8), [2]), record([], [3 << 30, 1]), record([1], [0, 70, 2, 5]), record([], []),
      record(Array(0..<32), []), record([UInt8](repeating: 0xff, count: 32), []),
    ]
    let bytes = Array(records.joined())
    let file = try #require(Shard(bytes).files.first)
    #expect(file.pieces.map(\.chunks) == [2..<5] && file.byteCount == 70 && file.pieces[0].xorb.bytes[7] == 1)
    #expect(file.hash?.bytes.prefix(9) == [7, 6, 5, 4, 3, 2, 1, 0, 15])
    for end in bytes.indices { #expect(throws: HubError.self) { try Shard(Array(bytes[..<end])) } }
  }
}
