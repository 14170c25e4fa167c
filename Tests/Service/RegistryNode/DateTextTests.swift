import SchemaJSON
import TestSupport
import Testing

@Suite struct DateTextTests {
  @Test(
    arguments: [
      ("1970-01-01", 0), ("1990/01/08", 631_756_800_000), ("2000-02-29 00:00", 951_782_400_000),
      ("2012-01-31T08:00:00+01:00", 1_327_993_200_000), ("2012-01-31t06:30:00.500000-0030", 1_327_993_200_500),
      ("1969-12-31T23:59:59.9Z", -100), ("0000-01-01", -62_167_219_200_000),
      ("1970-01-01 00:00:00.123999+00:00", 123),
    ] as [(String, Int64)])
  func spellingsAreRead(text: String, time: Int64) throws { #expect(try DateText.parse(text) == time) }

  @Test(arguments: [
    "", "2012", "20120131", "01/02/2012", "2012-01/31", "1900-02-29", "2012-13-01", "2012-01-31T24:00",
    "2012-01-31T08:00+1",
    "2012-01-31 08:00 CET", "2012-01-311",
  ])
  func doubtfulOnesAreRefused(text: String) { #expect(throws: FormError.self) { try DateText.parse(text) } }

  @Test func everyTimeComesBack() throws {
    var generator = SeededGenerator(seed: 68)
    for _ in 0..<2_000 {
      let time = Int64.random(in: -62_167_219_200_000..<253_402_300_800_000, using: &generator)
      #expect(try DateText.parse(#require(DateText.text(time))) == time)
    }
    #expect(DateText.text(253_402_300_800_000) == nil && DateText.text(86_400_000) == "1970-01-02")
  }
}
