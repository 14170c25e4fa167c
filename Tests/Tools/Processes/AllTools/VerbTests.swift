import Glibc
import JSON
import TestSupport
import Testing

/// Command lines without a verb, or with the verb after an option.
@Suite struct VerbTests {
  @Test(arguments: ["registry-admin", "hc-log", "hc-drive", "ab-linearize", "hdb-view", "dht-node"])
  func toolWithoutAVerbPrintsItsUsage(tool: String) throws {
    let result = try Store().run(tool, [])
    #expect(result.status == 2 && result.output.isEmpty)
    #expect(result.messages.hasPrefix("\(tool): error: a command is needed\n"), "\(result.messages)")
    #expect(result.messages.contains("SUBCOMMANDS:"))
    // Help that the user asked for goes to standard output.
    for arguments in [["--help"], ["help"]] {
      let help = try Store().run(tool, arguments)
      #expect(help.status == 0 && help.errors.isEmpty && help.text.contains("SUBCOMMANDS:"), "\(arguments)")
    }
    #expect(try Store().run(tool, ["--version"]).status == 0)
  }

  @Test func groupOfVerbsNeedsAVerb() throws {
    let result = try Store().run("registry-admin", ["schema"])
    #expect(result.status == 2 && result.output.isEmpty && result.messages.contains("SUBCOMMANDS:"))
  }

  @Test func misspeltVerbOfAGroupGetsASuggestion() throws {
    let result = try Store().run("registry-admin", ["schema", "biuld"])
    #expect(result.status == 2 && result.messages.contains("did you mean build?"), "\(result.messages)")
  }

  @Test func optionsMayComeBeforeTheVerb() throws {
    let registry = try RegistryStore()
    try registry.fill(3)
    let store = registry.store
    let expected = try store.run("hdb-view", ["count", "--json"])
    #expect(expected.status == 0)
    #expect(try store.run("hdb-view", ["--json", "count"]).output == expected.output)
    // The value of an option may look like a verb.
    #expect(symlink(store.path, store.folder.file("get")) == 0)
    let confusing = try store.run(
      "hdb-view", ["--store", "get", "--json", "count"], environment: ["HYPERTOOLS_STORE": ""])
    #expect(confusing.output == expected.output, "\(confusing.messages)")
    // Errors are the same as with the verb first.
    let wrong = try store.run("hdb-view", ["--json", "get"])
    #expect(wrong.status == 2 && wrong.messages.contains("the record's name or --key is needed"), "\(wrong.messages)")
    let unknown = try store.run("hdb-view", ["--nonsense", "count"])
    #expect(unknown.status == 2 && unknown.messages.contains("'--nonsense'"), "\(unknown.messages)")
  }

  /// Programs get each message as an object, and the error with its status and hints.
  @Test func messagesCanBeObjects() throws {
    let store = try Store.withLog(["one"])
    let missing = try store.run("hc-log", ["info", "event", "--errors", "json"])
    let error = try JSON(parsing: missing.messages)
    #expect(error["level"] == "error" && error["tool"] == "hc-log" && missing.status == 1)
    #expect(error["status"] == .integer(1) && error["hints"]?.array?.isEmpty == false, "\(missing.messages)")
    let usage = try JSON(parsing: store.run("hc-log", ["--errors", "json", "cta"]).messages)
    #expect(usage["message"] == "unknown command cta" && usage["status"] == .integer(2))
    #expect(try store.run("hc-log", ["--help"]).text.contains("--errors <form>"))
  }

  @Test func settingsAreListedWithTheirPlaces() throws {
    let store = try Store.withLog(["one"])
    let file = try store.folder.write("config", Array("sync = normal\n".utf8))
    let result = try store.run(
      "registry-admin", ["config", "--json"], environment: ["HYPERTOOLS_CONFIG": file, "HYPERTOOLS_DHT": "127.0.0.1:1"])
    let settings = try Dictionary(
      uniqueKeysWithValues: result.lines.map { try JSON(parsing: $0) }.map { ($0["setting"]?.string ?? "", $0) })
    #expect(settings["sync"]?["value"] == "normal" && settings["sync"]?["from"] == .string("\(file):1"))
    #expect(settings["dht"]?["from"] == "HYPERTOOLS_DHT" && settings["timeout"]?["value"] == .null)
  }

  /// Scripts that run twice, and the newest lines of a log.
  @Test func createAndCatHaveShortWays() throws {
    let store = try Store.withLog(["one", "two", "three"])
    let key = try #require(JSON(parsing: store.log("ls", "--json").output)["key"]?.string)
    #expect(try store.log("create", "events").status == 5)
    #expect(try store.log("create", "--if-missing", "events").text == key + "\n")
    #expect(try store.log("cat", "events", "--tail", "2").text == "two\nthree\n")
    #expect(try store.log("cat", "events", "--tail", "9").text == "one\ntwo\nthree\n")
  }
}
