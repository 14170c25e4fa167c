import Corestore
import SystemPackage
import TestSupport
import Testing

@Suite struct WholeFileTests {
  @Test func smallFileIsReplacedOnlyOnRequest() throws {
    let folder = TemporaryDirectory()
    let (path, draft) = (try folder.write("file", [1]), folder.file("draft"))
    func content() throws -> [UInt8] {
      let file = try FileDescriptor.open(path, .readOnly)
      return try file.closeAfter { try file.bytes(9) }
    }
    #expect(SmallFile.write([2], to: path, through: draft, syncs: true, replaces: false))
    #expect(try content() == [1])
    #expect(SmallFile.write([3], to: path, through: draft, syncs: true))
    #expect(try content() == [3])
    #expect(!SmallFile.write([4], to: folder.file("missing/file"), through: draft, syncs: false))
    #expect(Folder.names(in: folder.path) == ["file"])
  }

  @Test func bufferIsFilledUntilTheFileEnds() throws {
    let folder = TemporaryDirectory()
    let file = try FileDescriptor.open(folder.write("file", [1, 2, 3, 4, 5]), .readOnly)
    try file.closeAfter {
      var bytes: [UInt8] = [0, 0, 0]
      let counts = try bytes.withUnsafeMutableBytes {
        [try file.fill($0), try file.fill($0, from: 4), try file.fill($0)]
      }
      #expect(counts == [3, 1, 2])
      #expect(bytes == [4, 5, 3])
    }
  }
}
