import TestSupport
import Testing

/// A real browser, where one is installed. On Debian, `scripts/setup` installs one.
enum Browser {
  static let program = ["chromium-headless-shell", "chromium", "google-chrome"].first { name in
    (try? Command("which", [name]).run().status) == 0
  }

  private static func options(_ profile: borrowing TemporaryDirectory) -> [String] {
    [
      "--headless", "--no-sandbox", "--disable-gpu", "--user-data-dir=\(profile.path)", "--enable-logging=stderr",
      // The browser would call its maker.
      "--disable-background-networking",
      "--host-resolver-rules=MAP models.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    ]
  }

  /// Runs the body of an async function in a page, and returns its text. It can `await until(() => CONDITION)`.
  static func run(_ script: String, at address: String) throws -> String {
    let profile = TemporaryDirectory()
    let driver = #"""
      coproc { exec "${@:3}" --remote-debugging-pipe 3<&0 4>&1 &>/dev/null; }
      call() {
        jq -ncj --arg text "$3" "{id: 1, method: \"$1\", params: {$2}, $session}, \"\\u0000\"" >&"${COPROC[1]}"
        while read -rd '' -t 120 reply <&"${COPROC[0]}" && [[ $reply != '{"id":'* ]]; do :; done
      }
      call Browser.setDownloadBehavior 'behavior: "deny"'
      call Target.createTarget 'url: "about:blank"'
      call Target.attachToTarget "flatten: true, targetId: $(jq .result.targetId <<<"$reply")"
      session="sessionId: $(jq .result.sessionId <<<"$reply")"
      call Page.navigate 'url: $text' "$1"
      call Runtime.evaluate 'expression: $text, awaitPromise: true' "(async () => {
        const until = async (isDone) => { while (!isDone()) await new Promise((done) => setTimeout(done, 20)) }
        await until(() => document.readyState === 'complete'); $2 })()"
      jq -j '.result.result.value // .' <<<"$reply"
      session= call Browser.close; wait
      """#
    return try Command("bash", ["-c", driver, "bash", address, script, #require(program)] + options(profile)).run().text
  }

  /// The page as it is after its scripts have run, and what the browser has to say about it.
  static func load(_ address: String) throws -> (page: String, messages: String) {
    let profile = TemporaryDirectory()
    let arguments = options(profile) + ["--virtual-time-budget=3000", "--dump-dom", address]
    let result = try Command(#require(program), arguments).run()
    let console = result.messages.split(separator: "\n").filter { $0.contains("CONSOLE") }.joined(separator: "\n")
    return (result.text, console)
  }

  /// Loads a page until it has all `parts`, since the browser's clock does not wait for pictures. Then it must have none of
  /// the `others`, and must have done nothing that its policy forbids.
  static func expect(
    _ address: String, shows parts: [String], without others: [String] = [], at place: SourceLocation = #_sourceLocation
  ) throws {
    var (body, messages) = ("", "")
    try? eventually("the page is complete") {
      let loaded = try load(address)
      // The script has every text of the page.
      body = String(loaded.page.split(separator: "<script>").first ?? "")
      messages += loaded.messages
      return parts.allSatisfy { body.contains($0) }
    }
    #expect(parts.filter { !body.contains($0) } == [], "\(address)", sourceLocation: place)
    #expect(others.filter { body.contains($0) } == [], "\(address)", sourceLocation: place)
    #expect(messages == "", "\(address)", sourceLocation: place)
  }
}
