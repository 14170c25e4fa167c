import HypercoreArchive
import Testing

@Suite struct SeekTableTests {
  /// Of the byte that describes the table, five bits must be 0, and two are left for programs to use.
  @Test func unusedBitsAreIgnored() throws {
    var table = SeekTable()
    for size in 1...3 { table.append(size: size, contentSize: 2 * size) }
    let bytes = table.encoded()
    for bit in 0..<7 {
      var changed = bytes
      changed[bytes.count - 5] |= 1 << UInt8(bit)
      #expect(SeekTable(changed) == (bit < 2 ? table : nil), "bit \(bit)")
    }
  }
}
