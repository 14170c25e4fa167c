import HTTP
import RegistryHTTP
import RegistryNode
import Testing

@Suite struct AccessTests {
  private static let body = "{\"driveKey\":\"\(Site.drive)\",\"type\":\"text\"}"

  @Test func rightsDependOnTheToken() throws {
    for isOpen in [true, false] {
      let site = try Site(isOpen: isOpen)
      func status(_ method: String, _ target: String, _ token: String?, _ body: String = "") throws -> HTTPStatus {
        try site.send(method, target, body, token: token).status
      }
      #expect(try status("GET", "/entries", nil) == (isOpen ? .ok : .unauthorized))
      #expect(try status("GET", "/entries", "r".repeated(16)) == .ok)
      #expect(try status("GET", "/entries", "r".repeated(17)) == .unauthorized)
      #expect(try status("PUT", "/entries/a", nil, Self.body) == .unauthorized)
      #expect(try status("PUT", "/entries/a", "r".repeated(16), Self.body) == .forbidden)
      #expect(try status("PUT", "/entries/a", Site.writer, Self.body) == .created)
      let writer = "{\"key\":\"\(Site.drive)\"}"
      #expect(try status("POST", "/calls/add-writer", Site.writer, writer) == .forbidden)
      // The page tells nothing, so it is there for users who must type in their token.
      #expect(try status("GET", "/", nil) == .ok)
    }
  }

  @Test(arguments: ["localhost", "LOCALHOST:8080", "127.0.0.1:80", "127.9.9.9", "[::1]", "[::1]:8080", "localhost."])
  func localNamesMayRead(host: String) throws {
    #expect(try Site().send("GET", "/status", with: ["Host": host]).status == .ok)
  }

  /// A page whose name leads to this machine reaches the server, but names itself.
  @Test(arguments: ["evil.example", "127.0.0.1.evil.example:80", "localhost.evil.example", "10.0.0.1", "127.0.0", ""])
  func otherNamesNeedAToken(host: String) throws {
    let site = try Site()
    #expect(try site.send("GET", "/status", with: ["Host": host]).code == "FOREIGN_HOST")
    #expect(try site.send("GET", "/status", token: Site.writer, with: ["Host": host]).status == .ok)
  }

  @Test(arguments: [
    ["Origin": "http://evil.example"], ["Origin": "null"], ["Origin": "http://localhost:81"],
    ["Sec-Fetch-Site": "cross-site"], ["Sec-Fetch-Site": "same-site", "Sec-Fetch-Mode": "no-cors"],
    ["Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "iframe"],
  ])
  func pagesOfOtherOriginsAreRefused(fields: [String: String]) throws {
    let site = try Site()
    var all = HTTPFields(fields.map { (name: $0.key, value: $0.value) })
    all["Host"] = "localhost:80"
    #expect(try site.send("GET", "/entries", with: all).code == "FOREIGN_ORIGIN")
    #expect(try site.send("PUT", "/entries/a", Self.body, token: Site.writer, with: all).code == "FOREIGN_ORIGIN")
  }

  @Test func ownPageAndLinksAreAdmitted() throws {
    let site = try Site()
    let own: HTTPFields = ["Host": "localhost:80", "Origin": "http://localhost:80", "Sec-Fetch-Site": "same-origin"]
    #expect(try site.send("GET", "/entries", with: own).status == .ok)
    let visit: HTTPFields = [
      "Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "document",
    ]
    #expect(try site.send("GET", "/entries", with: visit).status == .ok)
  }

  @Test func publicAddressIsTheServersOwn() throws {
    let site = try Site(address: "https://Models.example:8443/a/b/")
    let own: HTTPFields = ["Host": "models.example.", "Origin": "https://models.example:8443"]
    for path in ["/a/b", "/a/b/", "/a/b/entries", "/entries"] {
      #expect(try site.send("GET", path, with: own).status == .ok, "\(path)")
    }
    #expect(try site.send("GET", "/a/bentries", with: own).status == .notFound)
    for origin in ["http://models.example:8443", "https://models.example:8444", "https://x.models.example:8443"] {
      #expect(try site.send("GET", "/entries", with: ["Host": "localhost", "Origin": origin]).code == "FOREIGN_ORIGIN")
    }
  }

  /// What the head of a request is refused for, its body cannot change.
  @Test func onlyBodiesThatCountAreTaken() throws {
    let router = try Site().router
    func size(_ method: String, _ target: String, _ token: String? = nil) -> Int? {
      router.bodyByteCount(for: HTTPRequest(method, target, token.map { ["Authorization": "Bearer \($0)"] } ?? [:]))
    }
    for (method, target) in [("PUT", "/entries/a"), ("POST", "/calls/put-entry"), ("POST", "/calls/echo")] {
      #expect(size(method, target) == nil)
      #expect(size(method, target, "r".repeated(16)) == nil)
      #expect(size(method, target, Site.writer) == .max)
    }
    #expect(size("POST", "/calls/get-entry") == 65_536)
    for target in ["/calls/add-writer", "/calls/status", "/calls/none", "/entries", "/%"] {
      #expect(size("POST", target, Site.writer) == nil)
    }
  }
}
