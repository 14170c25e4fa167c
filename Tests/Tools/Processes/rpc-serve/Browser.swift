import TestSupport
import Testing

/// A real browser, where one is installed. On Debian, `scripts/setup` installs one.
enum Browser {
  static let program = ["chromium-headless-shell", "chromium", "google-chrome"].first { name in
    (try? Command("which", [name]).run().status) == 0
  }

  /// The page as it is after its scripts have run, and what the browser has to say about it.
  static func load(_ address: String) throws -> (page: String, messages: String) {
    let profile = TemporaryDirectory()
    let result = try Command(
      #require(program),
      [
        "--headless", "--no-sandbox", "--disable-gpu", "--user-data-dir=\(profile.path)", "--enable-logging=stderr",
        // The browser would call its maker.
        "--disable-background-networking",
        "--host-resolver-rules=MAP models.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
        "--virtual-time-budget=3000", "--dump-dom", address,
      ]
    ).run()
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
