import TestSupport
import Testing

/// What the page shows of the hub: its lists, cards, commits and mirrors.
@Suite(.timeLimit(.minutes(10)), .enabled("no browser is installed") { Browser.program != nil }) struct HubPageTests {
  private let store: Store
  private let server: Server
  private let web: String

  init() throws {
    store = try Store.withRegistry("--public")
    server = try Server(store, ["--http", "127.0.0.1:0", "--drives"])
    web = try "http://\(server.web())"
  }

  /// Runs commands, of which `publish NAME HEAD…` makes a version from the folder `files`, with a card of that head.
  @discardableResult private func run(_ script: String) throws -> [String] {
    let result = try store.shell(
      #"""
      set -e; mkdir -p files
      publish() { printf '%s\n' --- "${@:2}" --- >files/README.md; hc-drive publish -q files "$1"; }
      \#(script)
      """#)
    try #require(result.status == 0, "\(result.messages)")
    return result.lines
  }

  @Test func listsShowAndFilterWhatCardsSay() throws {
    let drive = try run(
      """
      hc-drive create empty
      publish me/a 'license: mit' 'pipeline_tag: fill-mask' 'library_name: transformers'
      publish me/b 'license: <i>own'
      publish me/datasets/rows 'task_categories: [translation]'
      """)[0]
    let entry = #"{"name":"me/bare","driveKey":"\#(drive)","type":"text"}"#
    #expect(try rpcCall(["--server", server.name, "put-entry", entry]).status == 0)
    try Browser.expect(
      web, shows: [">2 models<", ">fill-mask</td>", ">&lt;i&gt;own</td>", ">mit (1)</option>", " B</span>", "<time "],
      without: [">me/bare<", ">me/rows<"])
    let page = try Browser.load("\(web)/#collection=models").page
    #expect(page.split(separator: ">me/a<").first?.contains(">me/b<") == true, "the newest is first")
    try Browser.expect(
      "\(web)/#collection=models&task=fill-mask&library=transformers&licence=mit",
      shows: [">1 model matches<", ">me/a<"], without: [">me/b<"])
    try Browser.expect("\(web)/#collection=datasets&task=translation", shows: [">1 data set matches<", ">me/rows<"])
    try Browser.expect(
      "\(web)/#owner=&search=me", shows: [">4 entries match<", ">no files<", ">mit</td>", ">me/datasets/rows<"])
    try server.stop()
  }

  @Test func dataSetHasItsOwnPathsAndLines() throws {
    try run("publish me/datasets/rows; publish datasets/datasets/plain")
    for (entry, id) in [("me/datasets/rows", "me/rows"), ("datasets/datasets/plain", "plain")] {
      try Browser.expect(
        "\(web)/#entry=\(entry)&model.tab=files",
        shows: [
          ">\(id)</h2>", "← Data sets", "load_dataset('\(id)', revision='main')", "\(web)/datasets/\(id)/resolve/",
          "hf download \(id) --repo-type dataset --revision main<", " model:\(entry)@main ",
        ])
    }
    try server.stop()
  }

  @Test func dataSetShowsItsColumnsOrItsFolders() throws {
    try run(
      #"""
      mkdir files/data; echo '<b>text' >files/data/a.html; printf '\377' >files/data/b
      publish me/datasets/bare 'dataset_info: [7, null]'
      publish me/datasets/rows dataset_info: '  splits: [{name: train, num_examples: 1200}, null]' \
        '  features: [{name: <i>, list: int32}, {name: y, dtype: {class_label: {names: {0: neg, 1: pos}}}}]'
      """#)
    try Browser.expect(
      "\(web)/#entry=me/datasets/rows",
      shows: [">train<", ">1,200<", ">&lt;i&gt;<", ">list of int32<", ">label: neg, pos<"])
    let bare = "\(web)/#entry=me/datasets/bare"
    try Browser.expect(bare, shows: [">data/<", ">2 files · 9 B<"], without: ["a.html"])
    for (path, part) in [("", ">a.html<"), ("a.html", "<code>&lt;b&gt;text\n<"), ("b", "not UTF-8 text")] {
      try Browser.expect("\(bare)&model.tab=files&model.path=data/\(path)", shows: [part])
    }
    try server.stop()
  }

  @Test func cardShowsOnlyItsOwnPictures() throws {
    try run(
      #"""
      cd files
      printf 'GIF89a\1\0\1\0\200\0\0\0\0\0\377\377\377,\0\0\0\0\1\0\1\0\0\2\2D\1\0;' >'a dot.gif'
      echo '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><script>console.log(1)</script></svg>' | tee logo.svg >svg.png
      cat >README.md <<END
      <table><tr><td colspan=2 onclick=x>10<sup>25</sup></table>

      ![dot](./a%20dot.gif) <img src=logo.svg alt=logo width=50%> ![disguised](svg.png) ![far](http://models.example/a.png)
      ![moved](https://models.example/me/a/resolve/main/a%20dot.gif) [file](logo.svg) [none](../../status)
      END
      hc-drive publish -q . me/a
      """#)
    try Browser.expect(
      "\(web)/#entry=me/a",
      shows: [
        "<td colspan=\"2\">10<sup>25</sup></td>", "<img alt=\"dot\" src=\"blob:", "<img alt=\"moved\" src=\"blob:",
        "aria-label=\"logo\" role=\"img\" style=\"width: 50%;", ">disguised</span>", ">far</span>",
        "/logo.svg\" download=\"\">file</a>", "<a>none</a>",
      ], without: ["onclick", "src=\"http", "src=\"data:"])
    try server.stop()
  }

  @Test func commitsPromotionsAndTheTrashAreShown() throws {
    let ids = try run(
      #"""
      echo 1 | tee files/old >files/weights; hc-drive publish -q files me/a --tag v1
      rm files/old; echo 123 >files/weights; hc-drive publish -q files me/a --tag v2 -m $'<b>Better\n\nand longer'
      hc-drive tag -q me/a v1 production; hc-drive tag -q me/a v2 production
      publish "me/it's" >/dev/null
      """#)
    #expect(try rpcCall(["--server", server.name, "delete-entry", #"{"name":"me/it's"}"#]).status == 0)
    let (first, second) = (ids[0].prefix(12), ids[1].prefix(12))
    let model = "\(web)/#entry=me/a&model.tab="
    try Browser.expect(
      "\(model)commit&model.version=\(second)",
      shows: [
        ">&lt;b&gt;Better</strong>", ">and longer</p>", ">\(ids[1])</span>", ">\(first)</a>", ">2 B → 4 B<",
        ">removed </span><bdi>old<",
      ])
    try Browser.expect(
      "\(model)commit&model.version=00000", shows: ["There is no such commit"], without: ["and longer</p>"])
    try Browser.expect(
      "\(model)promotions",
      shows: ["production</bdi></span> moved from ", ">\(first)</a> to ", "v1</bdi></span> set to "])
    try Browser.expect(
      "\(model)history", shows: ["Better</strong>", "</span> moved from ", ">Created<", ">on node <"],
      without: ["<bdi>main</bdi>"])
    try Browser.expect(
      "\(web)/#view=trash", shows: ["The model, with 1 version", #">hc-drive undelete 'me/it'\''s'<"#])
    try server.stop()
  }

  @Test func collectionsMayHaveTheNamesOfTheHubsLists() throws {
    try run(
      #"""
      publish me/a
      jq '{namespace, types, collections: [.collections[0] | .name = ("models", "datasets")]}' \
        '\#(checkout)/examples/scores/schema.json' >schema.json
      registry-admin schema set schema.json
      for name in models datasets; do rpc-call put-$name '{"model":"own-'$name'","test":"t","value":1}'; done
      """#)
    try Browser.expect(web, shows: [">me/a<", "#collection=%40registry%2Fmodels\""])
    for name in ["models", "datasets"] {
      try Browser.expect(
        "\(web)/#collection=@registry/\(name)&entry=[\"own-\(name)\",\"t\"]",
        shows: [">own-\(name)<", "#collection=%40registry%2F\(name)&amp;test=t"], without: [">me/a<"])
    }
    try server.stop()
  }

  @Test func mirrorIsShownWithoutItsUpstream() throws {
    try run(
      "echo '![logo](a.gif)' >files/README.md; echo 1 >files/a.gif; for n in a b; do hc-drive publish files far/$n; done"
    )
    let near = try Server(
      Store.withRegistry("--public"), ["--http", "127.0.0.1:0", "--drives", "--upstream", web, "--upstream-allow", "*"])
    for (name, file) in [("far/a", "README.md"), ("far/b", "a.gif")] {
      try #require(near.store.drive("mirror", name, "--upstream", web, "--exclude", file).status == 0)
    }
    let address = try "http://\(near.web())"
    try Browser.expect("\(address)/#entry=far/a", shows: [">not kept here<"])
    try Browser.expect("\(address)/#entry=far/a&model.tab=card", shows: ["Only the upstream has the card"])
    try Browser.expect("\(address)/#entry=far/b", shows: [">logo</span>"])
    let metrics = try Command("curl", ["-s", "\(address)/metrics"]).run().lines
    #expect(metrics.contains("hypertools_upstream_requests_total 0"))
    try near.stop()
    try server.stop()
  }

  @Test func mirrorNamesItsUpstreamAndWhatItLacks() throws {
    let commit = try run("echo 1 >files/weights; publish far/a 'license: mit'")[0]
    let near = try Server(Store.withRegistry("--public"), ["--http", "127.0.0.1:0", "--drives"])
    let result = try near.store.drive("mirror", "far/a", "--upstream", web, "--exclude", "weights")
    try #require(result.status == 0, "\(result.messages)")
    try Browser.expect("http://\(near.web())", shows: [">partial mirror<", ">mit</td>"])
    try Browser.expect(
      "http://\(near.web())/#entry=far/a&model.tab=files",
      shows: [
        ">\(web)/far/a</a>", ">1 of 2 files<", ">not kept here<", "hf download far/a --revision \(commit)<",
        " model:far/a@upstream/\(commit) ",
      ], without: [".upstream.json"])
    try near.stop()
    try server.stop()
  }
}
