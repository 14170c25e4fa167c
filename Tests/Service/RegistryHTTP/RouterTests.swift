import HTTP
import JSON
import RegistryHTTP
import RegistryNode
import Testing

@Suite struct RouterTests {
  @Test func unknownPathsNameTheKnownOnes() throws {
    for target in ["/x", "/entry/a/b", "/calls/", "/index.html"] {
      let response = try Site().send("GET", target)
      #expect(response.status == .notFound)
      #expect(response.json["error"]?.string?.contains("/entries/NAME/history") == true)
    }
  }

  @Test func otherMethodsAreNamed() throws {
    let site = try Site()
    let response = try site.send("POST", "/entries/a")
    #expect(response.status == .methodNotAllowed)
    #expect(response.fields["Allow"] == "GET, HEAD, PUT, PATCH, DELETE, OPTIONS")
    #expect(try site.send("OPTIONS", "/entries/a").fields["Allow"] == response.fields["Allow"])
    #expect(try site.send("OPTIONS", "*").status == .noContent)
    #expect(try site.send("OPTIONS", "/status").fields["Access-Control-Allow-Origin"] == nil)
    #expect(try site.send("HEAD", "/entries").status == .ok)
    #expect(try site.send("GET", "/calls/status").status == .methodNotAllowed)
  }

  @Test func callsHaveTheFormsOfTheirMethods() throws {
    let site = try Site()
    try site.put("a")
    func call(_ method: String, _ body: String = "", token: String? = nil) throws -> HTTPResponse {
      try site.send("POST", "/calls/\(method)", body, token: token)
    }
    #expect(try call("get-entry", "{\"name\":\"a\"}").json["name"] == "a")
    #expect(try call("get-entry", "{\"name\":\"b\"}").code == "NO_SUCH_ENTRY")
    #expect(try call("get-entry-by-drive-key", "{\"driveKey\":\"\(Site.drive)\"}").json["name"] == "a")
    #expect(try call("list-entries", "{}").json["entries"]?.array?.count == 1)
    #expect(try call("status").json["writable"] == true)
    #expect(try call("rename-entry", "{\"name\":\"a\",\"newName\":\"b\"}", token: Site.writer).status == .noContent)
    #expect(try call("rename-entry", "{\"name\":\"a\",\"newName\":\"b\"}", token: Site.writer).status == .notFound)
    #expect(try call("remove-writer", "{\"key\":\"\(Site.drive)\"}", token: Site.administrator).code == "NOT_A_WRITER")
    #expect(try call("get-entry", "{\"nam\":\"a\"}").status == .badRequest)
    #expect(try call("no-method").code == "UNKNOWN_METHOD")
  }

  @Test func healthNamesWhatNeedsAnOperator() throws {
    let site = try Site()
    #expect(try site.send("GET", "/health").json == ["status": "ok"])
    // Votes come by themselves.
    site.observer.waits = [NodeWait("votes", "a vote")]
    #expect(try site.send("GET", "/health").status == .ok)
    site.observer.waits.append(NodeWait("disk-full", "the disk is full"))
    let response = try site.send("GET", "/health")
    #expect(response.status == .unavailable)
    #expect(response.code == "disk-full")
  }

  @Test func metricsFollowTheRulesOfPrometheus() throws {
    let site = try Site()
    try site.put("a")
    site.observer.figures.callCounts = [.init(method: "get\"\\\n", code: "OK"): 3]
    site.observer.waits = [NodeWait("votes", "a vote")]
    site.observer.figures.signing.note(length: 0, signedLength: 0, now: 0)
    site.observer.figures.signing.note(length: 1, signedLength: 0, now: 1_000)
    site.observer.figures.signing.note(length: 1, signedLength: 1, now: 2_042)
    let lines = try site.send("GET", "/metrics").text.split(separator: "\n")
    #expect(lines.contains("hypertools_entries 1"))
    #expect(lines.contains("hypertools_view_unsigned_blocks 0"))
    #expect(lines.contains("hypertools_time_to_sign_seconds_sum 1.042"))
    #expect(lines.contains("hypertools_time_to_sign_seconds_count 1"))
    #expect(lines.contains("hypertools_waits{reason=\"votes\"} 1"))
    #expect(lines.contains("# TYPE hypertools_calls_total counter"))
    #expect(lines.contains(#"hypertools_calls_total{method="get\"\\\n",code="OK"} 3"#))
    for line in lines where !line.hasPrefix("#") {
      #expect(line.split(separator: " ").last.flatMap { Double($0) } != nil)
    }
  }

  @Test func graphHasTheNewestEntries() throws {
    let site = try Site()
    for number in 0..<70 { try site.put("\(number)") }
    let drawing = try site.send("GET", "/graph")
    #expect(drawing.fields["Content-Type"] == "image/svg+xml")
    #expect(drawing.text.contains("&lt;founder&gt;:71"))
    #expect(!drawing.text.contains("&lt;founder&gt;:9"))
    #expect(drawing.text.hasSuffix("</svg>\n"))
    func height(of operation: String) throws -> Int {
      let row = try #require(drawing.text.split(separator: "\n").first { $0.contains(">\(operation)<") })
      return try #require(Int(row.split(separator: " y=\"").last?.prefix { $0 != "\"" } ?? ""))
    }
    #expect(try height(of: "put-entry 69") < height(of: "put-entry 68"))
  }

  @Test func statusHasTheNumberOfRecords() throws {
    #expect(try Site().send("GET", "/status").text == "{\"viewLength\":1,\"records\":{\"entry\":0}}\n")
  }

  /// The policy allows only the script and the style of the page, and nothing from elsewhere.
  @Test func pageIsOneSelfContainedFile() throws {
    let response = try Site().send("GET", "/")
    let policy = try #require(response.fields["Content-Security-Policy"])
    #expect(policy.hasPrefix("default-src 'none'; script-src 'sha256-"))
    #expect(!policy.contains("unsafe"))
    for mark in ["src=", "@import", "url(", "innerHTML", "document.write", "/*SCRIPT*/", "/*STYLE*/"] {
      #expect(!response.text.contains(mark), "\(mark)")
    }
    // A proxy may show the page below a path: its one request begins with the page's own address.
    #expect(response.text.split(separator: "fetch(").dropFirst().map { $0.hasPrefix("root + ") } == [true])
    #expect(!response.text.contains("href=\"/"))
    // Either would end the script, or change where it ends.
    #expect(response.text.split(separator: "</script").count == 2 && !response.text.contains("<!--"))
    let tag = try #require(response.fields["ETag"])
    #expect(try Site().send("GET", "/", with: ["If-None-Match": tag]).status == .notModified)
  }
}
