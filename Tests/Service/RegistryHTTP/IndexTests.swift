import Autobase
import HTTP
import QueryIndex
import Registry
import RegistryHTTP
import RegistryNode
import TestSupport
import Testing

@Suite struct IndexTests {
  @Test func listsHaveTheSameBytesAndFieldsWithAnIndex() throws {
    let (site, folder) = (try Site(), TemporaryDirectory())
    func put(_ numbers: Range<Int>) throws {
      for number in numbers {
        try site.put(
          "m\"\(number % 25)", type: ["text", "image"][number % 2], owner: "o\(number % 3)",
          description: "No. \(number)")
      }
    }
    try put(0..<30)
    nonisolated(unsafe) let (node, view) = (site.service.node, try site.service.node.base.view(RegistryView.name))
    let indexer = IndexBuilder(folder: folder.path)
    indexer.minimumBlockCount = 1
    while try indexer.step(view, to: view.length, .registry, treeHash: view.treeHash) {}
    try put(30..<36)
    let queries = [
      "", "?after=m%2220&limit=3", "?reverse&limit=2", "?search=no.+20", "?search=nothing",
      "?type=text&owner=o1&limit=4",
      "?owner=o2&search=19", "?at=\(indexer.index.length)&limit=1",
    ]
    let targets = queries.map { "/entries" + $0 } + ["/entry?limit=2&type=text", "/entry?only.count&search=1"]
    let expected = try targets.map { try site.send("GET", $0) }
    nonisolated(unsafe) var tip = IndexTip()
    site.router.index = { [index = indexer.index] in
      try? tip.complete(index, to: $0, of: node.records, treeHash: view.treeHash)
    }
    for (target, expected) in zip(targets, expected) {
      let found = try site.send("GET", target)
      #expect(found.status == .ok && found.text == expected.text, "\(target)")
      #expect(["ETag", "Link"].allSatisfy { found.fields[$0] == expected.fields[$0] }, "\(target)")
    }
    #expect(site.workCount == targets.count)
  }
}
