import Corestore
import SystemPackage
import TestSupport
import Testing

@Suite struct WholeFileTests {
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

  @Test func folderIsListedWholeOrNotAtAll() throws {
    let folder = TemporaryDirectory()
    let paths = try [".hidden", "...", "a"].map { try folder.write($0, []) }
    #expect(Folder.names(in: folder.path)?.sorted() == ["...", ".hidden", "a"])
    #expect(Folder.names(in: folder.file("missing")) == nil)
    let file = try FileDescriptor.open(paths[0], .readOnly)
    #expect(throws: Errno.notDirectory) { try file.closeAfter(file.names) }
  }
}
