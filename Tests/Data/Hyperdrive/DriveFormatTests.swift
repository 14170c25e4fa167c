import ByteCoding
import Hypercore
import HypercoreCrypto
import JSON
import TestSupport
import Testing

@testable import Hyperdrive

@Suite struct DriveFormatTests {
  let vectors: JSON
  init() throws { vectors = try Vectors.load("06-hyperdrive") }

  @Test func contentsHaveTheirOwnKey() throws {
    for vector in try vectors.list("contentKeys") {
      let manifest = try Manifest(decoding: vector.hex("manifest"))
      #expect(try manifest.key == vector.fixed32("key"))
      let hasOwnKey = try !vector.at("contentManifest").isNull
      #expect(try manifest.ofDriveContents?.encoded() == (hasOwnKey ? vector.hex("contentManifest") : nil))
      #expect(try manifest.ofDriveContents?.key == (hasOwnKey ? vector.fixed32("contentKey") : nil))
    }
  }

  @Test func namesBecomePaths() throws {
    for vector in try vectors.list("paths") {
      let name = try #require(vector[0]?.string)
      let path = try? DrivePath(name)
      #expect(vector[1]?.string == (path == .root ? nil : path?.description), "\(name)")
    }
  }

  @Test func linksLeadToPaths() throws {
    for vector in try vectors.list("links") {
      let link = try #require(vector[1]?.string)
      let path = try? DrivePath(link, in: DrivePath(#require(vector[0]?.string)))
      #expect(vector[2]?.string == path?.description, "\(link)")
    }
  }

  @Test func textsAreWrittenAsInJavaScript() throws {
    for vector in try vectors.list("texts") {
      let units = try #require(vector[0]?.array).map { UInt16(try $0.number()) }
      let json = try #require(vector[1]).hex()
      let bytes = try #require(vector[2]).hex()
      let read = try JSON(parsingJavaScript: json)
      #expect(read.string.map { Array($0.utf8) } == bytes)
      #expect(Array(String(decoding: units, as: UTF16.self).utf8) == bytes)
      // One half of a surrogate pair can be read, but no text here can have it.
      if !bytes.contains(0xef) { #expect(JSON.string(String(decoding: units, as: UTF16.self)).utf8() == json) }
    }
  }

  @Test func halfSurrogatesBehindEscapedBackslashesAreText() throws {
    #expect(try JSON(parsingJavaScript: Array(#""\\ud83d""#.utf8)) == #"\ud83d"#)
    #expect(try JSON(parsingJavaScript: Array(#""\ud83d\ude00\ude00""#.utf8)) == "😀\u{fffd}")
    #expect(throws: JSONError.self) { try JSON(parsingJavaScript: Array(#""\ud8"#.utf8)) }
  }

  @Test func piecesAreListed() throws {
    for vector in try vectors.list("blockMaps") {
      let map = BlockMap(try pieces(vector))
      let blocks = try map.blocks()
      let expected = try vector.list("encoded")
      #expect(blocks.count == expected.count)
      for (block, expected) in zip(blocks, expected) { #expect(try isEqual(block, expected)) }
      var read = BlockMap([])
      for block in blocks { try read.add(decoding: block) }
      #expect(read == map)
    }
  }

  private func pieces(_ vector: JSON) throws -> [BlockMap.Piece] {
    if let blocks = vector["blocks"]?.array {
      return try blocks.map { .init(block: try #require($0[0]).number(), byteCount: try #require($0[1]).number()) }
    }
    let first = try vector.number("first")
    let byteCount = try vector.number("byteLength")
    return try (first..<first + vector.number("count")).map { .init(block: $0, byteCount: byteCount) }
  }

  @Test func damagedListsOfPiecesAreRefused() throws {
    var map = BlockMap([])
    for block: [UInt8] in [[], [1, 0], [0, 2, 1, 1], [0, 0xfd, 1, 0x20]] {
      #expect(throws: DriveError.self) { try map.add(decoding: block) }
    }
  }

  @Test func contentIsCutWhereItsBytesSaySo() throws {
    for vector in try vectors.list("chunks") {
      var rest = try content(vector.at("content"))[...]
      var cutter = PieceCutter()
      var lengths: [UInt64] = []
      while let piece = cutter.piece(from: {
        defer { rest = rest.dropFirst(100_000) }
        return rest.isEmpty ? nil : Array(rest.prefix(100_000))
      }) { lengths.append(UInt64(piece.count)) }
      #expect(try lengths == vector.list("lengths").map { try $0.number() })
    }
  }

  @Test func dangerousPathsAreNamed() throws {
    for name in ["", "x", "/", "//x", "/x/", "/./x", "/x/..", "/x\0", "/" + String(repeating: "x", count: 256)] {
      #expect(DrivePath(unchecked: Array(name.utf8)).diskProblem != nil, "\(name)")
    }
    #expect(try DrivePath("/a/..b/.c").diskProblem == nil)
  }
}
