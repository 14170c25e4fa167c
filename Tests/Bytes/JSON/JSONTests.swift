import JSON
import TestSupport
import Testing

@Suite struct JSONTests {
  @Test(arguments: [
    "null", "true", "[1,-2,0.5,1e+21,1.5e-7]", #"{"b":1,"a":[{}],"":"\"\\\/\b\u0001é😀"}"#, "9007199254740993",
  ])
  func textsRoundTrip(text: String) throws {
    let expected = text.replacing("\\/", with: "/")
    #expect(try JSON(parsing: text).text() == expected)
  }

  @Test(arguments: [
    "", "[1,]", "{\"a\"}", "01", "1.", "+1", "nul", "\"\u{1}\"", "\"\\ud800\"", "[1] 2", "{a:1}", "\"\\x\"", "1e999",
    String(repeating: "[", count: 300),
  ])
  func invalidTextsAreRefused(text: String) {
    #expect(throws: JSONError.self) { try JSON(parsing: text) }
  }

  @Test func surrogatePairsBecomeOneScalar() throws {
    #expect(try JSON(parsing: #""\ud83d\ude00""#) == "😀")
  }

  @Test func indentsLikeStringify() {
    let value: JSON = ["a": [1, 2], "b": [:], "c": []]
    #expect(value.text(indentation: 2) == "{\n  \"a\": [\n    1,\n    2\n  ],\n  \"b\": {},\n  \"c\": []\n}")
  }

  @Test func memberOrderIsKept() throws {
    let value = try JSON(parsing: #"{"z":1,"a":2,"z":3}"#)
    #expect(value.text() == #"{"z":3,"a":2}"#)
  }

  /// Names that look the same are equal in Swift but are two members in JSON.
  @Test(arguments: [0, 20]) func namesAreComparedByTheirBytes(others: Int) throws {
    let rest = (0..<others).map { ",\"\($0)\":null" }.joined()
    let text = "{\"caf\u{e9}\":1,\"cafe\u{301}\":2\(rest)}"
    var value = try #require(try JSON(parsing: text).object)
    #expect(JSON.object(value).text().utf8.elementsEqual(text.utf8))
    #expect(value["caf\u{e9}"] == 1)
    #expect(value["cafe\u{301}"] == 2)
    #expect(JSON.string("caf\u{e9}") != "cafe\u{301}")
    value["caf\u{e9}"] = nil as JSON?
    #expect(value.count == others + 1)
    #expect(value["cafe\u{301}"] == 2)
  }

  /// Every member can be found after any sequence of changes, and members keep the order in which they were first set.
  @Test func membersStayInOrder() {
    var random = SeededGenerator(seed: 5), object = JSONObject(), list: [(String, JSON)] = []
    for step in 0..<400 {
      let name = "member \(Int.random(in: 0..<24, using: &random))"
      let place = list.firstIndex { $0.0 == name }
      if Int.random(in: 0..<3, using: &random) == 0 {
        object[name] = nil as JSON?
        if let place { list.remove(at: place) }
      } else {
        object[name] = .integer(Int64(step))
        if let place { list[place].1 = .integer(Int64(step)) } else { list.append((name, .integer(Int64(step)))) }
      }
      #expect(object.keys == list.map(\.0))
      #expect(list.allSatisfy { object[$0.0] == $0.1 })
      #expect(object == JSONObject(list.reversed()))
      #expect(object.hashValue == JSONObject(list.reversed()).hashValue)
    }
  }

  /// Numbers that are passed on keep their exact value. Numbers that a double can hold are written as usual.
  @Test(arguments: [
    "18446744073709551615", "-9223372036854775809", "18446744073709551616", "1e999", "1e-999", "0.12345678901234567890",
    "123456789012345678901234567890e99999999999999999999", "3.141592653589793238",
  ])
  func passedNumbersKeepTheirValue(text: String) throws {
    let value = try JSON(parsingExactly: Array("[{\"id\":\(text)}]".utf8))
    #expect(value.text() == "[{\"id\":\(text)}]")
    let number = try #require(value[0]?["id"])
    #expect(number.exactNumber == text)
    #expect(number.object == nil)
    #expect(number.unsigned == UInt64(text))
    #expect(number != .object(JSONObject()))
  }

  @Test(arguments: [
    ("0.1", "0.1"), ("1.0", "1"), ("1E2", "100"), ("0e5", "0"), ("0.000000000000000000", "0"), ("-0", "0"),
    ("1.7976931348623157e308", "1.7976931348623157e+308"), ("5e-324", "5e-324"),
    ("0.30000000000000004", "0.30000000000000004"),
    ("100000000000000000000.00", "100000000000000000000"), ("9223372036854775807", "9223372036854775807"),
  ])
  func ordinaryNumbersAreWrittenAsUsual(text: String, written: String) throws {
    let value = try JSON(parsingExactly: Array(text.utf8))
    #expect(value.exactNumber == nil)
    #expect(value.text() == written)
    #expect(try JSON(parsing: text) == value)
  }
}
