import CompactEncoding
import Glibc
import JSON
import TestSupport
import Testing

/// A command that applies a program is killed at a random moment. The next run must continue after the last commit.
@Suite struct ApplyKillTests {
  private let store = Store()
  private let counter = "'\(checkout)/examples/apply/counter'"

  @discardableResult
  private func linearize(_ arguments: [String], values: [String] = []) throws -> Command.Result {
    let result = try store.run("ab-linearize", arguments, input: Array(values.map { $0 + "\n" }.joined().utf8))
    try #require(result.status == 0, "\(result.messages)")
    return result
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>) func followContinues(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    try linearize(["follow", "--once", "--init", "--apply", counter])
    // This program ends without an answer to its fourth batch.
    let failing = "sed -u 4q | \(counter); exit 9"
    var sent = 0
    for round in 0..<4 {
      let process = try store.command(
        "ab-linearize", ["follow", "--append", "--json", "--apply", round % 2 == 0 ? counter : failing]
      ).start()
      try process.wait { output, _ in !output.isEmpty }
      for _ in 0..<Int.random(in: 1...8, using: &random) {
        try? process.send(Array("value \(sent)\n".utf8))
        sent += 1
        usleep(UInt32.random(in: 0...30_000, using: &random))
      }
      if round % 2 == 1 { process.closeInput() }
      usleep(UInt32.random(in: 0...60_000, using: &random))
      process.signal(round % 2 == 0 ? SIGKILL : SIGTERM)
      _ = try process.finish()
    }
    try linearize(["follow", "--once", "--append", "--apply", counter], values: ["the last"])
    // The number of nodes with a value; the first node, which created the base, has none.
    let values = try store.log("cat", "--oplog", "base/local").records
      .count { $0["type"]?.string == "node" && $0["value"]?.string != nil }
    try #require(values >= 1 && values <= sent + 1)
    #expect(try store.log("cat", "base/count").lines == (1...values).map { "\($0)" })
    try linearize(["status", "--namespace", "base", "--check"])
  }

  /// A run that is killed leaves the beginning of the new order in the view.
  @Test(arguments: 1...3 as ClosedRange<UInt64>) func viewContinues(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    func append(_ input: String, _ count: Int) throws {
      try linearize(
        ["append", "--input", input, "--create", "--clock", ""], values: (1...count).map { "\(input)\($0)" })
    }
    let view = ["view", "--input", "ann", "--input", "ben", "--local-output", "out", "--status", "--text", "--apply"]
    try append("ann", 1500)
    try append("ben", 1)
    try linearize(view + [counter])
    // This changes the order from the beginning.
    try append("ben", 3000)
    // Small steps give many moments to kill the process.
    let stepping =
      #"jq -c --unbuffered 'if .type == "hello" then {type: "hello", version: 1, values: "utf8", limit: 64}"#
      + #" else .views.view as $v | ($v.last.value // "0" | tonumber) as $n"#
      + #" | {type: "answer", results: [.nodes | keys[] | {append: ["\($n + . + 1)"]}]} end'"#
    // It gets at most 20 lines in a run, so that three runs cannot reach the end however fast they are.
    let stalling = "tee told | { sed -u 20q; cat >/dev/null; } | " + stepping
    var stored = 0
    for _ in 0..<3 {
      let told = try store.folder.write("told", [])
      let lines = Int.random(in: 3...12, using: &random)
      let process = try store.command("ab-linearize", view + [stalling]).start()
      try eventually("the program gets \(lines) lines") { try readFile(told).count { $0 == 10 } >= lines }
      process.signal(SIGKILL)
      #expect(try process.finish().status == 128 + SIGKILL)
      stored = try storedCount()
      // The program of a killed command may still write to its file.
      unlink(told)
    }
    #expect(try linearize(view + [stepping]).text == "added \(4501 - stored), removed 0, length 4501\n")
    #expect(try storedCount() == 4501)
  }

  /// The number of blocks in the output; they must count up from 1 without gaps.
  private func storedCount() throws -> Int {
    let blocks = try store.shell(#"hc-log cat --json out | jq -r 'select(.type == "block").value'"#).lines
    let wrong = blocks.indices.first { index in
      // The value is the last member of a block, after its length.
      let value = Array("\(index + 1)".utf8)
      return !blocks[index].hasSuffix(Hex.encode([UInt8(value.count)] + value))
    }
    #expect(wrong == nil, "of \(blocks.count) blocks")
    return blocks.count
  }
}
