import JSON
import Registry
import TestSupport
import Testing

@Suite struct HdbViewTests {
  @Test func historyListsEveryChangeInOrder() throws {
    let registry = try RegistryStore()
    try registry.append(.putEntry(RegistryStore.entry(0)), .putEntry(RegistryStore.entry(1)))
    try registry.append(.deleteEntry(EntryName("model-0000")), .deleteEntry(EntryName("nothing")))
    try registry.append(.putEntry(RegistryStore.entry(1)), .putEntry(RegistryStore.entry(1, version: 2)))
    let changes = try registry.view("history", "--json").lines.map { try JSON(parsing: $0) }
    #expect(changes.map { $0["op"]?.string } == ["put", "put", "del", "put"])
    #expect(changes.map { $0["value"]?["name"]?.string } == [0, 1, 0, 1].map { RegistryStore.entry($0).name })
    let blocks = changes.compactMap { $0["seq"]?.unsigned }
    #expect(blocks == blocks.sorted() && blocks.count == 4)
    #expect(try registry.view("history", "-r", "-n", "1", "--json").text == changes[3].text() + "\n")
    #expect(try registry.view("history", "model-0000", "--json").lines.count == 2)
    #expect(
      try registry.view("history", "--range", "\(blocks[1])..\(blocks[2])", "--json").text == changes[1].text() + "\n")
  }
}
