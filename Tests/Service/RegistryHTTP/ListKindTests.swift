import HTTP
import JSON
import Registry
import RegistryNode
import Testing

@Suite struct ListKindTests {
  private func site(_ count: Int = 9) throws -> Site {
    let site = try Site()
    for number in 0..<count {
      let owner: String? = [nil, "ann", "anna", "bob"][number % 4]
      try site.put("model \(number)", type: number % 3 == 0 ? "text" : "image", owner: owner)
    }
    return site
  }

  /// A member of all pages that `Link` leads through.
  private func pages(_ site: Site, _ query: String, _ member: String) throws -> [JSON] {
    var (target, found) = (Optional("/entry?" + query), [JSON]())
    while let next = target {
      let response = try site.send("GET", next)
      found.append(try #require(response.json[member], "\(response.text)"))
      target = response.fields["Link"].map { String($0.dropFirst().prefix { $0 != ">" }) }
    }
    return found
  }

  private func newest(_ site: Site, _ query: String = "") throws -> [[String]] {
    try pages(site, "by.change&" + query, "records").map { $0.array?.compactMap { $0["name"]?.string } ?? [] }
  }

  @Test func countsAreThoseOfTheLists() throws {
    let site = try site(30)
    for query in [
      "", "type=text", "owner=ann", "owner=ann&type=text", "search=2", "owner=nobody", "gte.name=model+2&reverse",
      "index=by-owner&type=text", "index=by-owner&gt.owner=ann", "name=model+3", "eq=%7B%22owner%22:null%7D",
    ] {
      let listed = try #require(try pages(site, query, "records")[0].array?.count)
      #expect(try pages(site, "only.count&limit=1&" + query, "count") == [.integer(Int64(listed))], "\(query)")
    }
  }

  @Test func valuesComeOnceEach() throws {
    let site = try site()
    #expect(try pages(site, "only.values=type", "values") == [["image", "text"]])
    #expect(try pages(site, "only.values=owner", "values") == [[.null, "ann", "anna", "bob"]])
    #expect(try pages(site, "only.values=owner&limit=1", "values") == [[.null], ["ann"], ["anna"], ["bob"]])
    #expect(try pages(site, "only.values=owner&limit=2&reverse", "values") == [["bob", "anna"], ["ann", .null]])
    #expect(try pages(site, "only.values=owner&gte.owner=anna", "values") == [["anna", "bob"]])
    #expect(try pages(site, "only.values=owner&type=text&limit=2", "values") == [[.null, "anna"], ["bob"]])
    #expect(try pages(site, "only.values=name&search=7", "values") == [["model 7"]])
  }

  @Test func newestHasEachRecordAtItsLastChange() throws {
    #expect(try newest(Site()) == [[]])
    let site = try site(6)
    let before = try #require(try site.send("GET", "/entry").fields["ETag"]).filter { $0 != "\"" }
    try site.put("model 1", type: "text")
    #expect(try site.send("DELETE", "/entry/model%204", token: Site.writer).status == .noContent)
    #expect(try newest(site, "limit=2") == [["model 1", "model 5"], ["model 3", "model 2"], ["model 0"]])
    #expect(try newest(site, "type=image") == [["model 5", "model 2"]])
    #expect(try newest(site, "at=\(before)") == [(0..<6).reversed().map { "model \($0)" }])
  }

  @Test func largeAnswersTakeSeveralTurns() throws {
    let site = try site(700)
    for (query, member, expected): (String, String, Int64) in [
      ("only.count&search=model", "count", 700), ("only.values=name&limit=1000", "values", 700),
      ("by.change&limit=1000", "records", 700),
    ] {
      site.turnCount = 0
      let answer = try pages(site, query, member)[0]
      #expect(answer.integer ?? answer.array.map { Int64($0.count) } == expected)
      #expect(site.turnCount > 1, "\(query)")
    }
    // Neither reads every record.
    for query in ["only.values=owner", "only.count&type=image"] {
      site.turnCount = 0
      #expect(try site.send("GET", "/entry?" + query).status == .ok)
      #expect(site.turnCount == 1, "\(query)")
    }
  }

  @Test(arguments: [
    "/entry?only.values=description", "/entry?only.values=type&index=by-owner", "/entry?only.count&by.change",
    "/entry?by.change&reverse", "/entry?by.change&index=by-type", "/entry?by.change&gt.name=a",
    "/entry?by.change&after=%7B%7D", "/entry?only.count=many", "/entries?only.sum",
  ])
  func wrongParametersAreRefused(target: String) throws {
    #expect(try Site().send("GET", target).status == .badRequest)
  }
}
