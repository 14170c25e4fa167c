import TestSupport
import Testing

/// What the runner of scripts does with a case that fails.
@Suite struct ScriptRunnerTests {
  private let folder = TemporaryDirectory()

  private func script(_ text: String) throws -> Script {
    try Script(folder.write("script.txt", Array((text + "\n").utf8)))
  }

  /// The report of the one failure. Checks that the case went no further, and that its folder is kept.
  private func report(of steps: String) throws -> String {
    let failures = try script("== case\n\(steps)\n$ touch further").failures()
    try #require(failures.count == 1)
    let kept = try #require(failures[0].folder)
    #expect(try Command("sh", ["-c", #"test ! -e "$0/further" && rm -r "$0""#, kept]).run().status == 0)
    return failures[0].description
  }

  @Test func aCrashEndsTheCaseWhateverItWaitsFor() throws {
    let report = try report(of: "$ registry\n$ kill -SEGV $server; sleep 600")
    #expect(report.contains("did not get past it: crashed: rpc-serve --"))
    #expect(report.contains("==> server.err <==\nlistening "))
  }

  @Test func aServerThatFailsEndsTheWaitForIt() throws {
    let report = try report(of: "$ serve rpc-serve")
    #expect(report.contains("await: a server has failed: grep"))
    #expect(report.contains("rpc-serve: error: no store at"))
  }

  @Test func serversMayEndWhenTheScriptExpectsIt() throws {
    let text = """
      == case
      $ rpc-serve --listen 127.0.0.1:0 2>log & await grep error log; wait $!
      [7]
      $ registry; kill_and_wait -9 $server; { sleep 0.3; touch done; } & await test -e done
      """
    #expect(try script(text).failures().map(\.description) == [])
  }

  /// All that a run reports. Removes the folders that it has kept.
  private func text(of failures: [Transcript.Failure]) throws -> String {
    _ = try Command("rm", ["-rf"] + failures.compactMap(\.folder)).run()
    return failures.map(\.description).joined()
  }

  @Test(arguments: [
    "test a = b; true", "test a = b\n> true", "true | test a = b; true",
    "for word in a b; do test a = b; done; echo $? >status", "f() { test a = b; true; }; f",
    "f() { test a = b; }; f; true", "f() { test a = b && true; }; f; true", "test a = b; f() { true; }",
    "(test a = b; true)", "(test a = b); true", "x=$(test a = b); true", ": $(test a = b; true)",
    "{ test a = b; true; } 2>/dev/null | cat", "{ test a = b; true; } & wait", "test a = b; test a = b\n[1]",
  ])
  func aFailureWithinAStepIsNamed(step: String) throws {
    let report = try text(of: script("== case\n$ \(step)").failures())
    #expect(report.contains(#/unexpected status 1 of `[^`]*test a = b/#))
  }

  @Test func aFailureWhoseStatusIsReadIsExpected() throws {
    let steps = """
      == case
      $ f() { false; }; g() { f; return; }; g; echo $?; (f); echo $?; f | f; echo ${PIPESTATUS[@]}; g
      1
      1
      1 1
      [1]
      $ echo $?; f || :; if f && f; then :; fi; exits 1 f; f && f || :; echo 'a && b; c' >text
      1
      $ await eval 'false; true'; { yes; true; } | grep -q y; ! false
      $ exits 2 f
      [1]
      """
    #expect(try text(of: script(steps).failures()) == "")
  }

  @Test(arguments: [
    "a && b; c", "! a; b", "a &&\n> b\n> c", "for x in 1 2; do ! a; done", "f() { ! a; b; }", "{ a && b; }; c",
    "if x; then a && b; fi; c",
  ])
  func listsThatBashDoesNotWatchAreRefused(step: String) {
    #expect(throws: CommandError.self) { try script("== case\n$ \(step)") }
  }

  @Test func emptyInputSatisfiesNoTestOfJq() throws {
    let steps = """
      == case
      $ exits 4 jq -e .; exits 4 sh -c 'jq -er .'; exits 4 jq . --exit-status; jq .
      $ echo 1 | jq -e .; echo null | exits 1 jq -e .
      1
      null
      """
    #expect(try text(of: script(steps).failures()) == "")
  }

  @Test(arguments: [("page.md", "```console", "```"), ("page.1", ".Bd -literal", ".Ed")])
  func examplesOfPagesAreAsStrict(name: String, start: String, end: String) throws {
    func report(_ steps: String) throws -> String {
      try text(of: PageExamples.failures(of: folder.write(name, Array("\(start)\n\(steps)\n\(end)\n".utf8))))
    }
    #expect(try report("$ false; true").contains("status 1"))
    #expect(try report("$ false\n$ echo $?\n1\n$ false; echo $?\n1\n$ true") == "")
  }

  @Test func casesAreChosenByTheirTitles() throws {
    let script = try script("== the first\n$ false\n== the second\n$ true")
    #expect(try script.failures(ofCases: "second").isEmpty)
    #expect(throws: CommandError.self) { try script.failures(ofCases: "third") }
  }

  @Test func aLastLineNeedsNoLineFeed() throws {
    let path = try folder.write("short.txt", Array("== case\n$ echo one\none".utf8))
    #expect(try Script(path).failures().isEmpty)
  }

  @Test func correctionsKeepWhatStillFits() throws {
    func text(_ first: String, _ second: String, _ third: String) -> String {
      """
      $ echo set up
      \(first)

      # A comment.
      == one
      $ echo "at $$"; echo new
      > echo "a word" >&2; false
      \(second)

      == two
      $ seq 9
      1
      ...
      \(third.isEmpty ? 8 : 9)
      $ printf '$ a\\n[1]\\n\\nb\\n\\n'\(third)
      -- file --
      text
      """
    }
    let old = try script(text("wrong", "at …\nold\nmore\n! a …", ""))
    let failures = try old.failures()
    let corrected = text("set up", "at …\nnew\n! a …\n[1]", "\n… a\n…1]\n\nb\n…")
    #expect(old.text(correcting: failures) == corrected + "\n")
    #expect(try script(corrected).failures().isEmpty)
    _ = try Command("rm", ["-r"] + failures.compactMap(\.folder)).run()
  }
}
