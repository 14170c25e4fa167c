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
    ("<SCRIPT>alert(1)</SCRIPT>", ""), ("<!-- a > b -->", ""), ("<div><img src=x onerror=alert(1)", ""),
    ("<h1 onclick=x>A &amp; B</h1>", "<p> A &amp; B \n</p>"), ("a <b onclick=x>c</b>", "<p>a c</p>"),
    ("![a *cat*](https://a.example/cat.png)", "<p>a <em>cat</em></p>"),
    ("[a](javascript:alert(1)) [b](data:text/html,x) [c](//a.example) [d](/status)", "<p>a b c d</p>"),
    ("[a](&#106;avascript:x) <javascript:x>", "<p>a javascript:x</p>"),
    ("[a](<http://b\" onclick=\"c>)", "<p><a href=\"http://b&quot; onclick=&quot;c\">a</a></p>"),
  ])
  func nothingRunsOrLoads(text: String, expected: String) { #expect(html(text) == expected) }

  @Test func anyBytesAreText() { #expect(ModelCard.html([0x61, 0, 0xff]) == "<p>a\u{fffd}\u{fffd}</p>") }

  @Test func longTextIsCut() {
    let yaml = "---\n" + String(repeating: "a: b\n", count: 40_000) + "---\n"
    #expect(html(yaml + "a") == "<p>a</p>")
    let page = html(String(repeating: "a few words\n\n", count: 20_000))
    #expect(page.hasSuffix("<p>a few words</p><p><em>The rest is not shown: README.md has all of it.</em></p>"))
    #expect(page.utf8.count < 2 * ModelCard.maximumByteCount)
  }

  @Test(arguments: ["- ", ">", "a<?", "![[]()", "a|b\n-|-|-\n", "a\r:-|-\r", "-|", "[a]:b "])
  func costlyTextIsNotParsed(piece: String) {
    #expect(html(String(repeating: piece, count: 100_000 / piece.utf8.count)).hasPrefix("<pre><code>"))
  }

  @Test func longWordsAndLargeTablesAreParsed() {
    #expect(html("# A\n" + String(repeating: "_www.", count: 20_000)).hasPrefix("<h1>A</h1>"))
    let rows = String(repeating: "| [model](https://a.example/b) | 1.0 | 2.0 | 3.0 |\n", count: 1_000)
    #expect(html("a|b|c|d\n-|-|-|-\n" + rows).hasPrefix("<table>"))
    #expect(html(String(repeating: "*", count: 50_000) + "a" + String(repeating: "*", count: 50_000)).hasPrefix("<p>"))
  }
}
