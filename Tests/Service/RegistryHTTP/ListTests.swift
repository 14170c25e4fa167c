import HTTP
import JSON
import Testing

@Suite struct ListTests {
  private func site() throws -> Site {
    let site = try Site()
    for number in 0..<9 {
      try site.put(
        "model \(number)", type: number % 2 == 0 ? "text" : "image", owner: number < 5 ? "Ann" : "bob",
        description: number % 3 == 0 ? "Größe \(number)" : nil)
    }
    return site
  }

  @Test func filtersCombine() throws {
    let site = try site()
    #expect(try site.names("").count == 9)
    #expect(try site.names("?type=text&owner=Ann") == ["model 0", "model 2", "model 4"])
    #expect(try site.names("?type=text&owner=Ann&search=gr%C3%96%C3%9Fe") == ["model 0"])
    #expect(try site.names("?search=ANN+7") == [])
    #expect(try site.names("?search=BOB+7&type=") == ["model 7"])
    #expect(try site.names("?reverse&limit=2") == ["model 8", "model 7"])
    #expect(try site.names("?driveKey=\(Site.drive)&limit=1") == ["model 0"])
  }

  /// Entries that come later do not change the pages of an older state.
  @Test func linkLeadsThroughOneState() throws {
    let site = try site()
    var target = "/entries?limit=4&search=model"
    var names: [String] = []
    while true {
      let response = try site.send("GET", target)
      names += response.json["entries"]?.array?.compactMap { $0["name"]?.string } ?? []
      try site.put("model 0\(names.count)")
      guard let link = response.fields["Link"] else { break }
      target = String(link.dropFirst().prefix { $0 != ">" })
    }
    #expect(names == (0..<9).map { "model \($0)" })
    #expect(try site.names("").count == 12)
  }

  @Test func stateIsChecked() throws {
    let site = try site()
    let tag = try #require(try site.send("GET", "/entries").fields["ETag"])
    #expect(try site.send("GET", "/entries?type=text", with: ["If-None-Match": tag]).status == .notModified)
    let state = tag.filter { $0 != "\"" }
    let length = try #require(UInt64(state.prefix { $0 != "-" }))
    try site.put("new")
    #expect(try site.send("GET", "/entries", with: ["If-None-Match": tag]).status == .ok)
    #expect(try site.names("?at=\(state)").count == 9)
    #expect(try site.names("?at=\(length)").count == 9)
    #expect(try site.send("GET", "/entries?at=\(length)-0000000000000000").status == .gone)
    #expect(try site.send("GET", "/entries?at=\(length - 1)").status == .badRequest)
    #expect(try site.send("GET", "/entries?at=\(length + 100)").code == "NO_SUCH_STATE")
    #expect(try site.send("GET", "/entries?at=yesterday").status == .badRequest)
    #expect(try site.names("?at=0") == [])
  }

  @Test(arguments: ["?typ=text", "?limit=many", "?limit=1&limit=2", "?driveKey=x", "?reverse=maybe"])
  func wrongParametersAreRefused(query: String) throws {
    #expect(try Site().send("GET", "/entries" + query).status == .badRequest)
  }
}
