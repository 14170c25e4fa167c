import HTTP
import JSON
import RegistryHTTP
import Testing

@Suite struct EntryTests {
  private static let body = "{\"driveKey\":\"\(Site.drive)\",\"type\":\"text\"}"

  @Test(arguments: [
    ("/entries/a/b", "a/b"), ("/entries/a%2Fb", "a/b"), ("/entries/mod%C3%A8le/日本", "modèle/日本"),
    ("/entries/a%2Fhistory", "a/history"), ("/entries/a+b%20c%3F", "a+b c?"), ("/entries/../x//", "../x//"),
    ("/entries/history", "history"),
  ])
  func namesHaveSlashesAndAnyCharacter(target: String, name: String) throws {
    let site = try Site()
    let put = try site.send("PUT", target, Self.body, token: Site.writer)
    let stored: JSON = ["name": .string(name), "driveKey": .string(Site.drive), "type": "text"]
    #expect(put.status == .created)
    #expect(put.json == stored)
    let got = try site.send("GET", target)
    #expect(got.status == .ok)
    // The order of the members, and the line feed, are those of `rpc-call`.
    #expect(got.text == stored.text() + "\n")
    #expect(got.fields["ETag"] == put.fields["ETag"])
    #expect(try site.send("DELETE", target, token: Site.writer).status == .noContent)
    #expect(try site.send("DELETE", target, token: Site.writer).code == "NO_SUCH_ENTRY")
    #expect(try site.send("GET", target).status == .notFound)
  }

  @Test func puttingTheSameEntryAgainWritesNothing() throws {
    let site = try Site()
    _ = try site.send("PUT", "/entries/a", Self.body, token: Site.writer)
    let length = site.operationCount
    #expect(try site.send("PUT", "/entries/a", "\u{feff}" + Self.body, token: Site.writer).status == .ok)
    #expect(site.operationCount == length)
  }

  @Test func conditionsAreCheckedWithTheWrite() throws {
    let site = try Site()
    func put(_ fields: HTTPFields, _ type: String = "text") throws -> HTTPResponse {
      let body = "{\"driveKey\":\"\(Site.drive)\",\"type\":\"\(type)\"}"
      return try site.send("PUT", "/entries/a", body, token: Site.writer, with: fields)
    }
    #expect(try put(["If-Match": "*"]).status == .preconditionFailed)
    let first = try put(["If-None-Match": "*"])
    #expect(first.status == .created)
    #expect(try put(["If-None-Match": "*"]).code == "PRECONDITION_FAILED")
    let tag = try #require(first.fields["ETag"])
    #expect(try put(["If-Match": tag], "image").status == .ok)
    #expect(try put(["If-Match": tag], "audio").status == .preconditionFailed)
    #expect(try site.send("GET", "/entries/a").json["type"] == "image")
    let delete = try site.send("DELETE", "/entries/a", token: Site.writer, with: ["If-Match": tag])
    #expect(delete.status == .preconditionFailed)
    #expect(try site.send("GET", "/entries/a", with: ["If-None-Match": tag]).status == .ok)
    let now = try #require(try site.send("GET", "/entries/a").fields["ETag"])
    #expect(try site.send("GET", "/entries/a", with: ["If-None-Match": now]).status == .notModified)
  }

  @Test(arguments: [
    ("", "the request has no body"), ("[]", "an entry must be a JSON object"), ("{", "invalid JSON at byte 1"),
    ("{\"type\":\"text\"}", "the field driveKey is missing"),
    ("{\"driveKey\":\"x\",\"type\":\"text\"}", "driveKey: expected a key"),
    ("{\"driveKey\":\"\(Site.drive)\",\"typ\":\"text\"}", "there is no field typ"),
    ("{\"name\":\"b\",\"driveKey\":\"\(Site.drive)\",\"type\":\"text\"}", "the key field name is \"b\" in the body"),
  ])
  func badBodiesAreExplained(body: String, reason: String) throws {
    let response = try Site().send("PUT", "/entries/a", body, token: Site.writer)
    #expect(response.status == .badRequest)
    #expect(response.json["error"]?.string?.contains(reason) == true, "\(response.text)")
  }

  @Test func historyHasAllChangesOfOneEntry() throws {
    let site = try Site()
    for (name, type) in [("a", "text"), ("ab", "text"), ("a", "image")] { try site.put(name, type: type) }
    #expect(try site.send("DELETE", "/entries/a", token: Site.writer).status == .noContent)
    for number in 0..<20 { try site.put("other \(number)") }
    func history(_ query: String = "") throws -> (operations: [String], next: JSON?) {
      let json = try site.send("GET", "/entries/a/history" + query).json
      let operations = json["changes"]?.array?.compactMap { change in
        change["op"]?.string.map { $0 + (change["value"]?["type"]?.string ?? "") }
      }
      return (operations ?? [], json["next"])
    }
    #expect(try history().operations == ["del", "putimage", "puttext"])
    #expect(try history().next == nil)
    let part = try history("?limit=2")
    #expect(part.operations == ["del", "putimage"])
    #expect(try history("?before=\(try #require(part.next?.unsigned))").operations == ["puttext"])
    #expect(try site.send("GET", "/entries/never/history").code == "NO_SUCH_ENTRY")
  }
}
