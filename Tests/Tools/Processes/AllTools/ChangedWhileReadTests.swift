import Glibc
import JSON
import TestSupport
import Testing

/// Logs are truncated or cleared while a command reads them. The output must show one state of the log, or end with an
/// error.
@Suite struct ChangedWhileReadTests {
  private static let count = 20_000

  /// A store with the classic inputs `ann` and `ben`, which are larger than a pipe's buffer.
  private static func inputs() throws -> Store {
    let store = Store()
    for name in ["ann", "ben"] {
      let values = Array((0..<4_000).map { "\(name) \($0)\n" }.joined().utf8)
      let arguments = ["append", "--input", name, "--local-input", name, "--create"]
      #expect(try store.run("ab-linearize", arguments, input: values).status == 0)
    }
    return store
  }

  private static func succeeds(_ result: Command.Result) { #expect(result.status == 0, "\(result.messages)") }

  @Test(arguments: [["--json"], ["--frames"], []]) func truncatedLogHasNoEndRecord(flags: [String]) throws {
    let store = try Store.withLog((0..<Self.count).map { "record \($0)" })
    let result = try store.command("hc-log", ["cat", "events"] + flags).runPausing {
      try Self.succeeds(store.log("truncate", "events", "500"))
    }
    #expect(result.status == 3)
    #expect(result.messages.hasPrefix("hc-log: error: events was truncated while it was read"))
    if flags.isEmpty { return }
    let reader = try store.log("stream", input: result.output)
    #expect(reader.status == 4 && reader.messages.contains("was cut off"))
  }

  /// A reader is not affected by appended blocks, or by a truncation after its range.
  @Test func readersSeeOneState() throws {
    let store = try Store.withLog((0..<Self.count).map { "record \($0)" })
    let result = try store.command("hc-log", ["cat", "events", "--range", "..16000"]).runPausing {
      try Self.succeeds(store.log("truncate", "events", "18000"))
      try Self.succeeds(store.log("append", "events", input: Array("other\n".utf8)))
    }
    #expect(result.status == 0, "\(result.messages)")
    #expect(result.lines == (0..<16_000).map { "record \($0)" })
  }

  @Test func blocksBeforeAGapAreWritten() throws {
    let store = try Store.withLog((0..<3_000).map { "record \($0)" })
    _ = try store.log("create", "whole")
    _ = try store.log("append", "whole", input: Array("one\ntwo\n".utf8))
    #expect(try store.log("clear", "events", "2500").status == 0)
    let text = try store.log("cat", "whole", "events")
    #expect(text.status == 1)
    #expect(text.lines == ["one", "two"] + (0..<2_500).map { "record \($0)" })
    #expect(text.messages.hasPrefix("hc-log: error: block 2500 of events is not stored here\n"))
    let records = try store.log("cat", "events", "--json")
    #expect(records.lines.count == 2_501)
    #expect(try JSON(parsing: records.lines[2_500])["seq"]?.unsigned == 2_499)
    let rest = try store.log("cat", "events", "--range", "2501..")
    #expect(rest.status == 0 && rest.lines.count == 499)
  }

  /// Following the output's records must lead to the log's content, even if the log was truncated and has grown in
  /// between.
  @Test func followedLogReportsTruncations() throws {
    let store = try Store.withLog((0..<40).map { "record \($0)" })
    let reader = try store.command("hc-log", ["cat", "events", "--json", "-f"]).start()
    try reader.wait { output, _ in output.contains("\"seq\":39,") }
    // Stop the reader, so that it never sees the log while it is short.
    let grown = (30..<60).map { "new \($0)\n" }.joined()
    try store.folder.write("grown", Array(grown.utf8))
    reader.signal(SIGSTOP)
    #expect(try store.log("truncate", "events", "30").status == 0)
    #expect(try store.log("append", "events", "grown").status == 0)
    reader.signal(SIGCONT)
    try reader.wait { output, _ in output.contains("\"seq\":59,") }
    reader.signal(SIGTERM)
    var blocks: [String] = []
    var lengths: [UInt64] = []
    for line in try reader.finish().lines {
      let record = try JSON(parsing: line)
      switch try record.text("type") {
      case "truncate":
        lengths.append(try record.number("length"))
        blocks.removeSubrange(Int(try record.number("length"))...)
      case "block":
        #expect(try record.number("seq") == UInt64(blocks.count))
        blocks.append(try record.text("value"))
      default: break
      }
    }
    let whole = try store.log("cat", "events", "--json").lines.map { try JSON(parsing: $0) }
    #expect(try blocks == whole.filter { $0["type"] == "block" }.map { try $0.text("value") })
    #expect(lengths == [30])
  }

  @Test(arguments: ["causal", "read"]) func truncatedInputIsDetected(verb: String) throws {
    let store = try Self.inputs()
    let result = try store.command("ab-linearize", [verb, "--input", "ann", "--input", "ben"]).runPausing {
      for name in ["ann", "ben"] { try Self.succeeds(store.log("truncate", name, "5")) }
      // The log grows again, so no block is missing, but all are different.
      let values = Array((0..<5_000).map { "other \($0)\n" }.joined().utf8)
      let arguments = ["append", "--input", "ann", "--clock", ""]
      try Self.succeeds(store.run("ab-linearize", arguments, input: values))
    }
    #expect(result.status == 3, "\(result.messages)")
    #expect(result.messages.contains("was truncated while it was read"))
    #expect(!result.text.contains("\"type\":\"end\"") && !result.text.contains("6f7468657220"))
  }

  @Test func truncatedViewIsDetected() throws {
    let store = try Self.inputs()
    let inputs = ["--input", "ann", "--input", "ben"]
    func view(_ arguments: String...) throws -> Command.Result {
      try store.run("ab-linearize", ["view"] + inputs + arguments)
    }
    #expect(try view("--local-output", "v", "--status").status == 0)
    let result = try store.command("ab-linearize", ["view"] + inputs + ["--output", "v"]).runPausing {
      try Self.succeeds(store.run("ab-linearize", ["append", "--input", "ann", "--clock", "", "x"]))
      try Self.succeeds(view("--local-output", "v", "--status"))
    }
    // Either the view has not changed, or the error says that it has.
    if result.status == 0 {
      #expect(result.lines.count == 8_002)
    } else {
      #expect(result.status == 3 && !result.text.contains("\"type\":\"end\""), "\(result.messages)")
    }
  }
}
