import Glibc
import TestSupport
import Testing

/// The page in a real browser. Most registries here are public, so that the browser need not sign in.
@Suite(.timeLimit(.minutes(5)), .enabled("no browser is installed") { Browser.program != nil }) struct PageTests {
  @Test func modelsAndNodesAreShown() throws {
    let store = try Store.withRegistry("--public")
    let server = try Server(store, ["--http", "127.0.0.1:0", "--name", "north", "--drives"])
    let drive = try #require(store.drive("create", "drive").lines.first)
    #expect(try store.run("hc-drive", ["put", "drive", "<b>"], input: [1, 2, 3]).status == 0)
    let entry =
      "{\"name\":\"<img src=x onerror=alert(1)>\",\"driveKey\":\"\(drive)\",\"type\":\"text\"}"
    #expect(try rpcCall(["--server", server.name, "put-entry", entry]).status == 0)
    let models = try Browser.load("http://\(server.web())/#entry=%3Cimg%20src%3Dx%20onerror%3Dalert(1)%3E")
    #expect(models.page.contains(">1 entry"))
    #expect(models.page.contains("<h2 dir=\"auto\">&lt;img src=x onerror=alert(1)&gt;</h2>"))
    #expect(models.page.contains(" 'model:&lt;img src=x onerror=alert(1)&gt;' -o img-src-x-onerror-alert-1-<"))
    #expect(models.page.contains("&lt;b&gt;</bdi><span class=\"soft\" title=\"\">3 B"))
    let nodes = try Browser.load("http://\(server.web())/#view=nodes")
    #expect(nodes.page.contains("<h2>north</h2>"))
    #expect(nodes.page.contains(">Free space<") && nodes.page.contains(">Address<"))
    #expect(nodes.page.contains("This node waits for nothing"))
    #expect(nodes.page.contains("src=\"blob:http://127.0.0.1:"))
    // Also nothing that the page's own policy forbids.
    #expect(models.messages + nodes.messages == "")
    try server.stop()
  }

  @Test func versionHasCardFilesAndLines() throws {
    let store = try Store.withRegistry("--public")
    let server = try Server(store, ["--http", "127.0.0.1:0", "--drives"])
    #expect(try store.drive("create", "drive").status == 0)
    for (path, text) in [("README.md", "# Tiny\n<script>alert(1)</script>"), ("a b.gguf", "GGUF")] {
      #expect(try store.run("hc-drive", ["put", "drive", path], input: Array(text.utf8)).status == 0)
    }
    #expect(try store.run("hc-drive", ["pin", "me/tiny", "drive", "--tag", "v1", "-m", "<first>"]).status == 0)
    let web = try "\(server.web())"
    let tabs = [
      "card": [
        "<h3>Tiny</h3>\n</div>", "HF_ENDPOINT=http://\(web) hf download me/tiny --revision v1<",
        "snapshot_download('me/tiny', revision='v1')\"<", "ollama pull --insecure \(web)/me/tiny:v1<",
        " model:me/tiny@v1 -o tiny<",
      ],
      "files": ["href=\"http://\(web)/me/tiny/resolve/", "/a%20b.gguf\""],
      "versions": [">&lt;first&gt;</strong>", ">2 files added<", ">1 replica<"],
    ]
    for (tab, parts) in tabs {
      try Browser.expect("http://\(web)/#entry=me/tiny&model.version=v1&model.tab=\(tab)", shows: parts)
    }
    try server.stop()
  }

  @Test func collectionsHaveTheColumnsOfTheirSchema() throws {
    let store = Store()
    #expect(
      try store.run("registry-admin", ["init", "--public", "--schema", "\(checkout)/examples/shop.json"]).status == 0)
    let server = try Server(store, ["--http", "127.0.0.1:0", "--name", "north"])
    for (id, customer, count) in [(1, "<i>ann", 1), (2, "bob", 1), (1, "<i>ann", 3)] {
      let order = #"{"id":\#(id),"customer":"\#(customer)","item":"tea","count":\#(count)}"#
      #expect(try rpcCall(["--server", server.name, "put-order", order]).status == 0)
    }
    let address = try "http://\(server.web())/#collection=order&customer=%3Ci%3Eann&entry=1"
    let (page, messages) = try Browser.load(address)
    for part in [
      "<title>1 · shop</title>", ">2 records", ">1 record matches<", ">bob</option>", ">Changed count<", ">Created<",
      ">stock</a>", ">item</a></th>", "&lt;i&gt;ann</td>", ">1</del>", ">3</ins>", ">on node <bdi>north<",
    ] { #expect(page.contains(part), "\(part)") }
    #expect(!page.contains("bob</td>"))
    #expect(messages == "")
    try server.stop()
  }

  @Test func tableShowsDaysAndIsSavedWholeOrNotAtAll() throws {
    let store = Store()
    let table = #"""
      (echo 'day;note;share'; seq -f '2012-01-01 +%g days' 0 1000 | date -uf - '+%F;"=a,""b";-1,234') >days.csv
      registry-admin schema infer days.csv --spelling 1.234,5 >schema.json && registry-admin init --public --schema schema.json
      """#
    try #require(store.shell(table).status == 0)
    let server = try Server(store, ["--http", "127.0.0.1:0"])
    let csv = try store.shell("rpc-call --batch put-days <days.csv >/dev/null; rpc-call list-days --csv").text
    let web = try "http://\(server.web())"
    try Browser.expect("\(web)/#entry=1325376000000", shows: [">2012-01-01</h2>", ">2012-01-02</a>"])
    let script = """
      await until(() => listing.records.length)
      const [files, send] = [[], fetch]
      URL.createObjectURL = (file) => (files.push(file), 'data:,')
      $('save').click(); await until(() => !saving)
      fetch = (url, how) => url.includes('after=') ? Promise.reject(new TypeError()) : send(url, how)
      $('save').click(); await until(() => !saving)
      return await new Blob(files).text() + $('saved').textContent
      """
    #expect(try Browser.run(script, at: web) == csv + "Nothing was saved: The server does not answer.")
    try server.stop()
  }

  @Test func unconfirmedListIsMarkedUntilAMajorityConfirmsIt() throws {
    let server = try Server(Store.withRegistry("--public"), ["--http", "127.0.0.1:0"])
    let script = """
      await until(() => listing.query !== null && !loading)
      const send = fetch
      const isMarked = () => /No majority has confirmed/.test($('alarm').textContent)
      fetch = (url, how) =>
        send(url, how).then((reply) => url.includes('/entry?') ? new Response(reply.body, { status: 203 }) : reply)
      noteChange(); await until(isMarked)
      fetch = send; await until(() => !isMarked())
      return 'cleared'
      """
    #expect(try Browser.run(script, at: "http://\(server.web())/#collection=entry") == "cleared")
    try server.stop()
  }

  @Test func changesDoNotInterruptALoad() throws {
    let server = try Server(Store.withRegistry("--public"), ["--http", "127.0.0.1:0"])
    let script = """
      await until(() => listing.query !== null && !loading)
      const [held, send] = [[], fetch]
      fetch = (url, how) => url.includes('search=x') ? new Promise((_, fail) => held.push(fail)) : send(url, how)
      history.replaceState(null, '', link({ search: 'x' })); show(); await until(() => held.length)
      for (let count = 0; count < 5; count++) { noteChange(); await pause(200) }
      const during = held.length
      held[0](new TypeError()); await until(() => held.length > during)
      return `${during}, then ${held.length}`
      """
    #expect(try Browser.run(script, at: "http://\(server.web())/#collection=entry") == "1, then 2")
    try server.stop()
  }

  @Test(arguments: [[], ["--schema", "\(checkout)/examples/shop.json"]])
  func readerSignsInAndOut(options: [String]) throws {
    let store = Store()
    try #require(store.run("registry-admin", ["init"] + options).status == 0)
    let server = try Server(store, ["--http", "127.0.0.1:0"])
    let token = try #require(store.run("registry-admin", ["grant", "-q", "ann", "--right", "write"]).lines.first)
    let script = """
      await until(() => !$('gate').hidden)
      const before = $('account').innerText.trim()
      $('token').value = '\(token)'; $('gate').requestSubmit(); await until(() => $('caller').textContent)
      const during = $('account').innerText
      navigation.onnavigate = (event) => event.preventDefault()
      $('sign-out').click()
      return [before, during, sessionStorage.length].join('|')
      """
    #expect(try Browser.run(script, at: "http://\(server.web())/#view=nodes") == "|Signed in as ann Sign out|0")
    try server.stop()
  }

  @Test(arguments: [true, false])
  func publicNameShowsModelsOrAsksForAToken(isKnown: Bool) throws {
    let options = isKnown ? ["--http-url", "http://models.example/registry/", "--http-read", "anyone"] : []
    let server = try Server(Store.withRegistry("--public"), ["--http", "127.0.0.1:0"] + options)
    let port = try #require("\(server.web())".split(separator: ":").last)
    let page = try Browser.load("http://models.example:\(port)/\(isKnown ? "registry" : "")").page
    #expect(page.contains(">0 entries") == isKnown)
    #expect(page.contains("<form id=\"gate\">") == !isKnown)
    try server.stop()
  }
}
