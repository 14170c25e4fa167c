import TestSupport
import Testing

@testable import ToolKit

@Suite struct LongTextTests {
  @Test(arguments: ["\n", "\r\n"]) func readerKeepsNoLinesThatItHasReturned(end: String) throws {
    let line = [UInt8](repeating: 0x61, count: 1_000)
    let folder = TemporaryDirectory()
    let path = try folder.write("lines", Array(repeatElement(line + end.utf8, count: 1_500).joined()))
    var reader = try RecordReader(path: path, framing: .textLines, isReplaceable: true)
    while let record = try reader.next() { #expect(record == line) }
    let (count, kept) = (reader.count, reader.buffer.count)
    #expect(count == 1_500 && kept <= 128 << 10)
  }
}
