import JSON
import ModelCard
import Testing

@Suite struct CardHeadTests {
  private func data(_ head: String) -> JSON? { CardHead(Array("\n  ---\n\(head)\n---".utf8)).data.map(JSON.object) }

  @Test(arguments: [
    ("a: &x [en]\nb: *x", #"{"a":["en"],"b":["en"]}"#), ("---\na: |\n  b", #"{"a":"b"}"#),
    ("a: 1\n<<: [{a: 2, b: 2}, {b: 3, c: 3}]", #"{"a":1,"b":2,"c":3}"#), (#"a: "\ud83e\udd17""#, #"{"a":"🤗"}"#),
    (
      "a: [yes, Off, 1_000, 0x1f, .5, 1e3, 08, !!str 1, !!int '2']", #"{"a":[true,false,1000,31,0.5,"1e3","08","1",2]}"#
    ),
  ])
  func headsAreReadAsInPython(head: String, expected: String) throws {
    #expect(try data(head) == JSON(parsing: expected))
  }

  @Test func tagsStayAsTheyAreWritten() {
    let head = CardHead(Array("---\na: &a [16:9, no, on, 007, 1_000, ~]\ntags: *a\n<<: {license: no}\n---".utf8))
    #expect(head.tags(isOfDataSet: false) == ["16:9", "no", "on", "007", "1_000", "license:no"])
    #expect(head.data?["a"]?.array?[1] == false)
  }

  @Test func aliasesAndMergesShareABudgetThatGrowsWithTheHead() throws {
    func times(_ count: Int, _ text: String) -> String { String(repeating: text, count: count) }
    let small = "a: &a \"\(times(500, "\\0"))\"\nb: &b [\(times(62, "*a,"))]\nc: [\(times(64, "*b,"))]"
    #expect(try #require(data(small)).utf8().count < 70 * small.utf8.count)
    #expect(data("a: &a\n\(times(1_000, "- en\n"))b:\n\(times(48, "- *a\n"))c: *a")?["c"]?.array?.count == 1_000)
    for (depth, count) in [(3, 1), (29, 0)] {
      #expect(data("\(times(depth, "{<<: ")){a: \(times(100_000, "b"))}\(times(depth, "}"))")?.object?.count == count)
    }
  }

  @Test(arguments: [1, 9]) func aliasesAreBoundedInDepthAndSize(width: Int) throws {
    let lines = (1...2_000).map { "a\($0): &a\($0) [" + String(repeating: "*a\($0 - 1), ", count: width) + "]\n" }
    let head = try #require(data("a0: &a0 [word, *a0]\n" + lines.joined() + "license: mit"))
    #expect(head["license"] == "mit" && head.utf8().count < 2 << 20)
  }
}
