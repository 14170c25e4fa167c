import ModelCard
import Testing

@Suite struct ModelCardTests {
  private func html(_ text: String) -> String { ModelCard.html(Array(text.utf8)) }

  @Test(arguments: ["\n", "\r\n", "\r"]) func linesEndInAnyWay(_ end: String) {
    #expect(ModelCard.html(Array(["---", "license: mit", "---", "# A"].joined(separator: end).utf8)) == "<h1>A</h1>")
  }

  @Test(arguments: [
    ("", ""),
    ("## A *b* **c** ~~d~~ `<e>`", "<h2>A <em>b</em> <strong>c</strong> <del>d</del> <code>&lt;e&gt;</code></h2>"),
    ("* a\n* b\n\n3. c\n\n   d", "<ul><li>a</li><li>b</li></ul><ol start=\"3\"><li><p>c</p><p>d</p></li></ol>"),
    ("> a  \n> b\n\n***", "<blockquote><p>a<br>b</p></blockquote><hr>"),
    ("```py\" onclick=\"\na < b\n```", "<pre><code>a &lt; b\n</code></pre>"),
    (
      "a|b\n-|-:\n1<br>2|3",
      "<table><tr><th>a</th><th align=\"right\">b</th></tr><tr><td>1<br>2</td><td align=\"right\">3</td></tr></table>"
    ),
    ("see https://a.example/b.", "<p>see <a href=\"https://a.example/b\">https://a.example/b</a>.</p>"),
    ("[a](MAILTO:b@c.example)", "<p><a href=\"MAILTO:b@c.example\">a</a></p>"),
  ])
  func markdownBecomesHTML(text: String, expected: String) { #expect(html(text) == expected) }

  @Test(arguments: [
    ("---\nlicense: mit\n---\na", "<p>a</p>"), ("\u{feff}---\r\nlicense: mit\r\n--- \r\na", "<p>a</p>"),
    ("---\nlicense: mit\n---", ""), ("---\na", "<hr><p>a</p>"),
  ])
  func frontMatterIsLeftOut(text: String, expected: String) { #expect(html(text) == expected) }

  @Test(arguments: [
    ("10<sup>25</sup> H<SUB>2</SUB>O <kbd>q</kbd>", "<p>10<sup>25</sup> H<sub>2</sub>O <kbd>q</kbd></p>"),
    (
      "<table><tr><th colspan=2 style='a>b'>a<tr><td rowspan = \"2\">b<td colspan=1000>c</table>",
      #"<table><tr><th colspan="2">a</th></tr><tr><td rowspan="2">b</td><td>c</td></tr></table>"# + "\n"
    ),
    (
      "<details open><summary>a</summary>\n\n*b*\n</details>",
      "<details open=\"\"><summary>a</summary>\n<p><em>b</em></p></details>\n"
    ),
    ("<center><font color=red>1 < 2 &lt; 3</font></center>", "<div align=\"center\">1 &lt; 2 &lt; 3</div>\n"),
    ("<ul><li>a<ul><li>b<li>c</ul><li>d</ul>", "<ul><li>a<ul><li>b</li><li>c</li></ul></li><li>d</li></ul>\n"),
  ])
  func safeTagsAreKept(text: String, expected: String) { #expect(html(text) == expected) }

  @Test(arguments: [
    ("*a <b>b* c</b></div>", "<p><em>a <b>b</b></em> c</p>"), ("a <b><i>b</b></i>", "<p>a <b><i>b</i></b></p>"),
    ("<div>\n\n* a</div></li></ul>\n* b", "<div>\n<ul><li>a</li><li>b</li></ul></div>"),
    ("<div>\n\na</div>\n\nb", "<div>\n<p>a</p></div><p>b</p>"), ("<div><img src='x>", "<div></div>"),
  ])
  func elementsAreClosedInOrder(text: String, expected: String) { #expect(html(text) == expected) }

  @Test func deepTagsAreLeftOut() {
    let (start, end) = (String(repeating: "<div>", count: 48), String(repeating: "</div>", count: 48))
    #expect(html(String(repeating: "<div>", count: 5_000) + "a") == start + "a\n" + end)
  }

  @Test(arguments: [
    ("![a *cat*](img/cat.png)", #"<img data-src="img/cat.png" alt="a cat">"#),
    ("![](https://a.example/b)", #"<img data-src="https://a.example/b" alt="">"#),
    (
      "<b><img src=a.png alt='&lt;\"' width=50% height=a>",
      #"<b><img data-src="a.png" alt="&lt;&quot;" width="50%"></b>"#
    ),
    ("[a](./LICENSE) [b](#use)", ##"<a data-href="./LICENSE">a</a> <a href="#use">b</a>"##),
    ("<a name=use href='http://a?b&amp;c&d'>e</a>", #"<a data-anchor="use" href="http://a?b&amp;c&amp;d">e</a>"#),
  ])
  func addressesAreLeftToThePage(text: String, expected: String) { #expect(html(text) == "<p>\(expected)</p>") }

  @Test(arguments: [
    ("<SCRIPT>alert(1)</SCRIPT>", "\n"), ("<!-- a > b -->", "\n"), ("<div><img src=x onerror=alert(1)", "<div></div>"),
    ("<h1 onclick=x>A &amp; B</h1>", "<h1>A &amp; B</h1>\n"), ("a <b onclick=x>c</b>", "<p>a <b>c</b></p>"),
    ("<iframe src=a></iframe><svg onload=b><style>c</style></svg><form action=d>e", "e\n"),
    ("![a](data:image/svg+xml,b) <img src=//c srcset=d>", "<p><img alt=\"a\"> <img></p>"),
    ("[a](javascript:alert(1)) [b](data:text/html,x) [c](//a.example) [d](/\\a.example)", "<p>a b c d</p>"),
    ("[a](&#106;avascript:x) <javascript:x>", "<p>a javascript:x</p>"),
    ("<a href=' javascript:x'>a</a> <a href='java\tscript:x'>b</a>", "<p>a b</p>"),
    ("<a href='javascript&colon;x'>a</a>", "<p><a data-href=\"javascript&amp;colon;x\">a</a></p>"),
    ("[a](<http://b\" onclick=\"c>)", "<p><a href=\"http://b&quot; onclick=&quot;c\">a</a></p>"),
  ])
  func nothingRunsOrLoads(text: String, expected: String) { #expect(html(text) == expected) }

  @Test func anyBytesAreText() { #expect(ModelCard.html([0x61, 0, 0xff]) == "<p>a\u{fffd}\u{fffd}</p>") }

  @Test func longTextIsCut() {
    let yaml = "---\n" + String(repeating: "a: b\n", count: 40_000) + "---\n"
    #expect(html(yaml + "a") == "<p>a</p>")
    let page = html(String(repeating: "a few words\n\n", count: 20_000))
    let note = "The rest of this model card is not shown. Open README.md for the full text."
    #expect(page.hasSuffix("<p>a few words</p><p><em>\(note)</em></p>"))
    #expect(page.utf8.count < 2 * ModelCard.maximumByteCount)
  }

  @Test(arguments: ["- ", ">", "a<?", "![[]()", "a|b\n-|-|-\n", "a\r:-|-\r", "-|", "[a]:b "])
  func costlyTextIsNotParsed(piece: String) {
    #expect(html(String(repeating: piece, count: 100_000 / piece.utf8.count)).hasPrefix("<pre><code>"))
  }

  @Test(arguments: ["1 ", "-0.5 ", "0. ", "- ", ">", "[[1]: ", "<?", "-|-\n"])
  func codeMayHoldAnything(piece: String) {
    let code = String(repeating: piece, count: 15_000)
    let page = html("# [A]\n```\n\(code)\n```\n[A]: #a")
    #expect(page.hasPrefix("<h1><a href=\"#a\">A</a></h1><pre><code>") && page.utf8.count > code.utf8.count)
  }

  @Test func onlyTheCostlyBlockIsShownAsSource() {
    let costly = String(repeating: "- ", count: 500) + "a"
    #expect(
      html("# A\n\n\(costly)\n\n*b*&#26;0&#26;") == "<h1>A</h1><pre><code>\(costly)\n</code></pre><p><em>b</em></p>")
  }

  @Test(arguments: [
    "<!--\n```\n-->\n# A\n\n`<b>`", "- ```\n  a\n\n# A\n\n```\n<b>\n```", "a\n\n    ```\n\n# A\n\n```\n<b>\n```",
    "```\n|a|\n|-|\n|-|\n```", "|a|\n|-|\n| - |",
  ])
  func aCostlyBlockChangesNoOther(text: String) {
    let costly = String(repeating: "- ", count: 140) + "a"
    #expect(html("\(text)\n\n\(costly)") == html(text) + "<pre><code>\(costly)\n</code></pre>")
  }

  @Test(arguments: [
    ("<pre>\n\n@<b>\n\n</pre>", "<pre>\n\n@&lt;b&gt;\n\n</pre>\n"), ("<!--\n\n@\n-->\n# A", "\n<h1>A</h1>"),
    ("* ```\n  a\n\n    @\n    b\n  ```", "<ul><li><pre><code>a\n\n  @\n  b\n</code></pre></li></ul>"),
    ("---\na: 1\n---\n\u{feff}@", "<pre><code>@\n</code></pre>"), ("\u{feff}\u{feff}@", "<p>\u{feff}@</p>"),
  ])
  func aCostlyLineStaysTextInItsPlace(text: String, expected: String) {
    func filled(_ text: String) -> String {
      text.map { $0 == "@" ? String(repeating: "- ", count: 140) + "a" : String($0) }.joined()
    }
    #expect(html(filled(text)) == filled(expected))
  }

  @Test(arguments: [0, 0xff] as [UInt8]) func replacedBytesCountInFull(byte: UInt8) {
    let uses = "\n\n" + String(repeating: "[a] ", count: 1_000)
    let card = Array("[a]: /".utf8) + Array(repeating: byte, count: 30_000) + Array(uses.utf8)
    #expect(ModelCard.html(card).hasPrefix("<pre><code>"))
  }

  @Test(arguments: [
    ("\n---\na: b: c\n\n---\nd", "<hr><p>a: b: c</p><hr><p>d</p>"), ("---\n# A\n---", "<hr><h1>A</h1><hr>"),
    ("---\n---\na: b\n\n---\nd", "<p>a: b</p><hr><p>d</p>"),
  ])
  func proseBetweenRulesIsShown(text: String, expected: String) { #expect(html(text) == expected) }

  @Test(arguments: [("[a](b)<br>", 8, 1_000), ("-", 8, 1_000), ("1", 300, 20)])
  func largeTablesStayTables(cell: String, columns: Int, rows: Int) {
    func row(_ cell: String) -> String { String(repeating: "|" + cell, count: columns) + "|\n" }
    let page = html(row("a") + row("-") + String(repeating: row(cell), count: rows))
    #expect(page.hasPrefix("<table>") && page.hasSuffix("</table>") && !page.utf8.contains(0x5c))
  }

  @Test func longWordsAndLargeTablesAreParsed() {
    #expect(html("# A\n" + String(repeating: "_www.", count: 20_000)).hasPrefix("<h1>A</h1>"))
    let rows = String(repeating: "| [model](https://a.example/b) | 1.0 | 2.0 | 3.0 |\n", count: 1_000)
    #expect(html("a|b|c|d\n-|-|-|-\n" + rows).hasPrefix("<table>"))
    #expect(html(String(repeating: "*", count: 50_000) + "a" + String(repeating: "*", count: 50_000)).hasPrefix("<p>"))
  }
}
