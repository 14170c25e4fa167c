import TestSupport
import Testing

@Suite(.enabled(if: DiskTests.mount != nil, "mounting needs root or user name spaces")) struct HistoryDiskTests {
  /// Fills a disk after some overwrites, and returns the lines of a refused write and of the node's problem.
  ///
  /// - Parameter preparation: commands that run before the disk is full.
  private func messages(after preparation: String) throws -> [String] {
    let store = Store()
    let script = """
      . "\(checkout)/Tests/Tools/functions"; tester
      mkdir disk; mount -t tmpfs -o size=64m none disk
      export HYPERTOOLS_STORE=disk/store HYPERTOOLS_TIMEOUT=2m
      serve registry-admin run --drives
      for text in a b c; do
        seq 100 | jq -c --arg text $text '{name: "m\\(.)", type: "text", driveKey: ("0" * 64), description: ($text * 2000)}' |
          rpc-call --server $peer --wait-signed --batch put-entry >/dev/null
      done
      \(preparation)
      cat /dev/zero >disk/filler 2>/dev/null
      is_refused() { rpc-call --server $peer put-entry "$(entries 1 1)" 2>refusal; grep -q 'history takes up' refusal; }
      await is_refused; grep 'history takes up' refusal
      registry-admin status --json | jq -r '.problems[] | select(.reason == "disk-full").text'
      kill $(jobs -p) 2>/dev/null; wait
      """
    try store.folder.write("script", Array(script.utf8))
    let result = try store.shell("\(DiskTests.mount!) bash script")
    try #require(result.lines.count == 2, "\(result.text) \(result.messages)")
    return result.lines
  }

  @Test func aFullDiskNamesTheHistoryAndItsCommand() throws {
    for line in try messages(after: "") {
      #expect(line.contains("history takes up about "))
      #expect(line.contains("MiB of the store: `registry-admin compact --keep-changes N`"))
      #expect(!line.contains("models"))
    }
  }

  @Test func theRefusalNamesModelsWhereThereAreSome() throws {
    let lines = try messages(after: "mkdir m; echo weights >m/w; hc-drive publish -q m me/m >/dev/null")
    #expect(lines[0].contains("; or delete or prune models, or give the node more space"))
  }
}
