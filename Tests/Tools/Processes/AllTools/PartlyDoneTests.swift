import JSON
import TestSupport
import Testing

/// Work that ends early: the message says exactly which part is done, and how to continue without losing or repeating
/// anything.
@Suite struct PartlyDoneTests {
  private func number(_ match: Regex<(Substring, Substring)>.Match?, _ messages: String) throws -> Int {
    try #require(match.flatMap { Int($0.1) }, "\(messages)")
  }

  @Test(.enabled(if: BadInputTests.mount != nil, "mounting needs root or user name spaces"))
  func appendingContinuesAfterAFullDisk() throws {
    let store = Store()
    let lines = (0..<60_000).map { "\($0) and a text that fills the disk sooner\n" }.joined()
    try store.folder.write("lines", Array(lines.utf8))
    let result = try store.shell(
      """
      mkdir disk
      \(BadInputTests.mount!) bash -c '
        mount -t tmpfs -o size=3m none disk
        export HYPERTOOLS_STORE=disk/store
        hc-log create events >/dev/null
        hc-log append events <lines 2>first; echo $?
        hc-log info --json events | jq .length
        mount -o remount,size=60m disk
        hc-log append events --skip $(grep -o "skip [0-9]*" first | cut -d " " -f 2) <lines; echo $?
        hc-log cat events | cmp - lines && echo same
        mount -o remount,size=$(($(df --output=used -k disk | tail -n 1) / 1024 + 4))m disk
        ab-linearize append --input input --create <lines 2>second; echo $?
        mount -o remount,size=100m disk
        tail -n "$(grep -o "+[0-9]*" second)" lines | ab-linearize append --input input; echo $?
        ab-linearize causal --input input --text | tac | cut -d " " -f 3- | cut -c 1-9 | uniq -d
        ab-linearize clock --input input
      '
      """)
    let first = String(decoding: try readFile(store.folder.file("first")), as: UTF8.self)
    #expect(first.hasPrefix("hc-log: error: no space left for disk/store/store.db\n") && !first.contains("try again"))
    let count = try number(first.firstMatch(of: #/([0-9]+) records are in events/#), first)
    #expect(count > 0)
    #expect(result.lines == ["7", "\(count)", "0", "same", "7", "0", "input:60000"], "\(result.messages)")
  }

  @Test func invalidRecordReportsWhatIsStored() throws {
    let store = try Store.withLog([])
    let input = Array("one\ntwo\ntoolong\nfour\n".utf8)
    let result = try store.log("append", "events", "--limit", "4", "--batch", "1", input: input)
    #expect(result.status == 2)
    #expect(result.messages.contains("2 records are in events, and none after them"))
    #expect(result.messages.contains("--skip 2 continues after them"))
    #expect(try store.log("append", "events", "--skip", "2", input: input).status == 0)
    #expect(try store.log("cat", "events").lines == ["one", "two", "toolong", "four"])
    #expect(try store.log("append", "events", "--skip", "5", input: input).status == 2)
  }

  /// `--skip` also skips the blocks of a stream, and counts across several files.
  @Test func blocksOfAStreamCanBeSkipped() throws {
    let store = try Store.withLog(["one", "two", "three"])
    _ = try store.log("create", "copy")
    let result = try store.shell(
      """
      hc-log cat --json events --range ..2 >a; hc-log cat --frames events --range 2.. >b
      hc-log append --stream --skip 1 copy a; hc-log append --stream --skip 1 copy b
      printf 'x\\ny\\n' >c; hc-log append --skip 3 copy c c
      """)
    #expect(result.status == 0, "\(result.messages)")
    #expect(try store.log("cat", "copy").lines == ["two", "y"])
  }

  @Test func appendedValuesOfABaseAreCounted() throws {
    let store = Store()
    let result = try store.run(
      "ab-linearize", ["follow", "--init", "--once", "--append"],
      input: Array((0..<20_000).map { "value \($0)\n" }.joined().utf8) + [0x0a])
    #expect(result.status == 2 && result.messages.contains("a line is empty"))
    let done = try number(
      result.messages.firstMatch(of: #/first ([0-9]+) lines of the input are appended/#), result.messages)
    let length = try JSON(parsing: store.log("info", "--json", "base/local").text).number("length")
    #expect(done > 0 && length == UInt64(done) + 1)
    #expect(result.messages.contains("`tail -n +\(done + 1)`"))
  }
}
