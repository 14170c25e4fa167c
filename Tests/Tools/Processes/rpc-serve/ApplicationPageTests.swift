import TestSupport
import Testing

/// The pages of `--http-app-origin` in a real browser.
@Suite(.timeLimit(.minutes(10)), .enabled("no browser is installed") { Browser.program != nil })
struct ApplicationPageTests {
  /// Writes a record, and then reads the feed until it has that record.
  private static func script(node: String, token: String) -> String {
    """
    const [node, headers] = ['\(node)', { Authorization: 'Bearer \(token)', 'Content-Type': 'application/json' }]
    const name = location.hostname
    const put = () => fetch(`${node}/entries/${name}?wait=signed`, {
      method: 'PUT', headers, body: JSON.stringify({ driveKey: '1'.repeat(64), type: 'text' }) })
    const follow = () => fetch(`${node}/changes?since=0`, { headers })
    const [feed, written] = [await follow().catch(() => null), await put().catch(() => null)]
    if (!feed || !written) return `feed ${feed}, write ${written}`
    const reader = feed.body.pipeThrough(new TextDecoderStream()).getReader()
    for (let text = ''; !text.includes(`"name":"${name}"`); ) text += (await reader.read()).value
    const record = await fetch(`${node}/entries/${name}`, { headers })
    return `${written.status}, tag ${record.headers.has('ETag')}, stranger ${(await fetch(`${node}/entries`)).status}`
    """
  }

  @Test func pageOfTheNamedOriginWritesAndFollowsButAnotherCannot() throws {
    // A second node only supplies a document, which the browser reaches under two names.
    let (store, siteStore) = (try Store.withRegistry(), try Store.withRegistry())
    let site = try Server(siteStore, ["--http", "127.0.0.1:0"])
    let port = try #require("\(site.web())".split(separator: ":").last)
    let server = try Server(store, ["--http", "127.0.0.1:0", "--http-app-origin", "http://models.example:\(port)"])
    let token = try #require(store.shell("registry-admin grant -q ann --right write").lines.last)
    let script = try Self.script(node: "http://\(server.web())", token: token)
    #expect(try Browser.run(script, at: "http://127.0.0.1:\(port)/ready") == "feed null, write null")
    #expect(try Browser.run(script, at: "http://models.example:\(port)/ready") == "201, tag true, stranger 401")
    #expect(
      try store.shell("rpc-call list-entries '{}' | grep -o '\"name\":\"[^\"]*'").lines == ["\"name\":\"models.example"]
    )
    try server.stop()
    try site.stop()
  }
}
