import HTTP
import Testing

@Suite struct RequestTargetTests {
  private func split(_ target: String) throws -> [String] {
    let target = try RequestTarget(target)
    return [target.path] + target.parameters.map { "\($0.name)=\($0.value)" }
  }

  @Test func pathStaysAsItWasSent() throws {
    #expect(try split("/entries/a%2Fb/c") == ["/entries/a%2Fb/c"])
    #expect(try split("http://localhost:80/status?x=1") == ["/status", "x=1"])
    #expect(try split("http://localhost") == ["/"])
    #expect(try split("https://localhost?x") == ["/", "x="])
  }

  @Test func queryIsDecodedAsForms() throws {
    #expect(try split("/?a=1&b=x+y%2B%C3%A9&&c&d==") == ["/", "a=1", "b=x y+é", "c=", "d=="])
    #expect(try split("/?%61=?") == ["/", "a=?"])
  }

  @Test func plusStandsForItselfInAPath() throws { #expect(try RequestTarget.decode("a+b%2b".utf8) == "a+b+") }

  @Test(arguments: ["%", "%2", "%zz", "%ff", "%C3", "%ed%a0%80"])
  func malformedTextIsRefused(text: String) {
    #expect(throws: RequestTarget.Failure.self) { try RequestTarget.decode(text.utf8) }
    #expect(throws: RequestTarget.Failure.self) { try RequestTarget("/?a=\(text)") }
  }

  @Test func everyTextSurvivesEncoding() throws {
    let text = String(String.UnicodeScalarView((0...0x2ff).compactMap { Unicode.Scalar($0) })) + "日本/👩‍💻"
    #expect(try RequestTarget.decode(RequestTarget.encode(text).utf8).utf8.elementsEqual(text.utf8))
    #expect(RequestTarget.encode("a/b c", keeping: "/") == "a/b%20c")
  }
}

@Suite struct FieldTests {
  @Test func namesAreEqualWhateverTheirCase() {
    var fields: HTTPFields = ["Accept": "a", "ACCEPT": "b", "Host": "c"]
    #expect(fields["accept"] == "a, b")
    #expect(fields.values("host") == ["c"])
    fields["accept"] = "d"
    #expect(fields.all.map(\.value) == ["c", "d"])
    #expect(fields["missing"] == nil)
  }

  @Test func tagsAreCompared() {
    #expect(EntityTag.isKnown("\"a\"", to: ["If-None-Match": "\"b\", W/\"a\""]))
    #expect(EntityTag.isKnown("\"a\"", to: ["If-None-Match": "*"]))
    #expect(EntityTag.isKnown("\"a\"", to: ["If-None-Match": "W/\"a-gzip\""]))
    #expect(!EntityTag.isKnown("\"a\"", to: ["If-None-Match": "\"a-b\", \"*\""]))
    #expect(!EntityTag.isKnown("\"a\"", to: [:]))
    #expect(HTTPFields.items(" \"a\" ,\t*") == ["\"a\"", "*"])
  }
}
