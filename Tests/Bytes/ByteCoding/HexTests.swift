import ByteCoding
import Testing

@Suite struct HexTests {
  @Test func everyByteHasTwoDigits() {
    let bytes = Array(UInt8.min...UInt8.max)
    let text = bytes.map { String(Int($0) + 256, radix: 16).dropFirst() }.joined()
    #expect(Hex.encode(bytes) == text && Hex.encode([]) == "")
    #expect(Hex.decode(text) == bytes && Hex.decode(text.uppercased()) == bytes && Hex.decode("") == [])
  }

  /// These are the neighbours of the digits in ASCII, and what differs from a digit only as a capital letter would.
  @Test(arguments: ["0", "0/", ":0", "@0", "0G", "`0", "0g", "0\u{10}", "é"])
  func otherCharactersAreRefused(text: String) {
    let digits = String(repeating: "0", count: 64)
    #expect(Hex.decode(text) == nil && Hex.decode(digits + text + digits) == nil)
  }
}
