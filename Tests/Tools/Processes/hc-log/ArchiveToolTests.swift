import Glibc
import JSON
import TestSupport
import Testing

/// `hc-log export` and `hc-log import`.
@Suite struct ArchiveToolTests {
  /// A store with two logs and an archive of both.
  private func archived() throws -> Store {
    let store = try Store.withLog((0..<2000).map { "record number \($0) of many" })
    _ = try store.log("create", "files")
    var generator = SeededGenerator(seed: 8)
    for _ in 0..<2 { _ = try store.log("append", "--whole", "files", input: generator.bytes(40_000)) }
    let result = try store.log("export", "--output", "all.hca", "--json")
    #expect(result.status == 0 && result.lines.count == 2, "\(result.messages)")
    return store
  }

  private func key(_ store: Store, _ name: String) throws -> String {
    try JSON(parsing: store.log("info", "--json", name).text).text("key")
  }

  @Test func damageIsLocatedAndNothingIsImported() throws {
    let store = try archived()
    let whole = try readFile(store.folder.file("all.hca"))
    var generator = SeededGenerator(seed: 31)
    let places =
      (0..<10).map { $0 * whole.count / 10 } + [1, 4, 17, 40, whole.count - 1, whole.count - 9, whole.count - 30]
    for place in places {
      var bytes = whole
      bytes[place] ^= 1 << UInt8.random(in: 0..<8, using: &generator)
      let result = try store.log("import", "-s", "other", input: bytes)
      #expect([4, 6].contains(result.status), "byte \(place): \(result.status) \(result.messages)")
      #expect(
        result.messages.contains("damaged from byte") || result.messages.contains("ends too early")
          || result.messages.contains("not an archive"), "byte \(place): \(result.messages)")
      if let told = result.messages.firstMatch(of: /from byte (\d+) on, in (.*?):/), let byte = Int(told.1) {
        // The message names the start of the damaged section, or the point where the data stops making sense.
        #expect(byte <= whole.count && !told.2.isEmpty, "byte \(place): \(result.messages)")
      }
      let cut = try store.log("import", "-s", "other", input: Array(whole[..<place]))
      #expect(cut.status == 4, "\(place) bytes: \(cut.messages)")
    }
    #expect(try store.run("hc-log", ["ls", "-s", "other"]).lines.count <= 1)
    // A cut in the second log: the message names the log and the block.
    let offset = try #require(
      store.log("import", "-s", "other", input: Array(whole[..<(whole.count - 4000)])).messages
        .firstMatch(of: /after (\d+) bytes, in (\w{52}) from block (\d+) on/))
    #expect(Int(offset.1) == whole.count - 4000)
    #expect(String(offset.2) == (try key(store, "files")))
  }

  /// Export and import must work with half as much memory as the log's size.
  @Test(.enabled(if: getenv("HYPERTOOLS_LONG") != nil))
  func memoryDoesNotGrowWithTheLog() throws {
    let store = Store()
    let result = try store.shell(
      """
      set -e
      hc-log create big >key
      yes 'so many bytes' | tr -d '\\n' | head -c 900000000 | fold -w 65536 | hc-log append --sync normal big
      ulimit -v 450000
      hc-log export big | hc-log import -s other --json | jq .blocks
      hc-log export -o big.hca big
      hc-log cat -s other $(cat key) | tail -c 5
      """)
    #expect(result.status == 0, "\(result.messages)")
    #expect(result.lines.first == "13733")
  }

  /// An import that is killed stores all or nothing, and can be repeated.
  @Test func killedImportLeavesNothing() throws {
    let store = try Store.withLog([])
    let lines = (0..<30_000).map { "record number \($0)\n" }.joined()
    _ = try store.log("append", "events", "--batch", "10000", input: Array(lines.utf8))
    _ = try store.log("export", "-o", "all.hca", "events")
    let key = try key(store, "events")
    var generator = SeededGenerator(seed: 14)
    // The kills are spread over the time that an import takes on this machine.
    let duration = try ContinuousClock().measure {
      try #require(store.log("import", "-s", "timed", "all.hca").status == 0)
    }
    for round in 0..<8 {
      let running = try store.command("hc-log", ["import", "-s", "other", round == 0 ? "-" : "all.hca"]).start()
      if round == 0 {
        // This import cannot end by itself, since its input stays open.
        try running.send(Array(readFile(store.folder.file("all.hca")).dropLast()))
        try eventually("the import has made its store") { access(store.folder.file("other/store.db"), F_OK) == 0 }
      } else {
        usleep(UInt32(duration / .microseconds(1) * Double.random(in: 0..<1, using: &generator)))
      }
      running.signal(SIGKILL)
      let ended = try running.finish()
      if round == 0 { #expect(ended.status == 128 + SIGKILL) }
      let found = try store.run("hc-log", ["info", "-s", "other", "--json", key])
      if found.status == 0 {
        #expect(try JSON(parsing: found.text).number("length") == 30_000, "round \(round)")
        _ = try store.shell("rm -r other")
      }
    }
    #expect(try store.run("hc-log", ["import", "-s", "other", "all.hca"]).status == 0)
    #expect(try store.run("hc-log", ["verify", "-s", "other"]).status == 0)
    #expect(
      try store.shell("hc-log cat -s other \(key) | cmp - <(hc-log cat events) && ls -A other | grep -c import").text
        == "0\n")
  }
}
