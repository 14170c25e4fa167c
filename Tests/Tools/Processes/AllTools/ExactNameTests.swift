import CompactEncoding
import JSON
import Registry
import TestSupport
import Testing

/// Two names that look the same and are equal in Swift, but have different bytes, are different names.
@Suite struct ExactNameTests {
  private static let composed = "caf\u{e9}", decomposed = "cafe\u{301}"

  private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

  /// A store with a log for each spelling; the log holds its own name.
  private func twoLogs() throws -> Store {
    let store = Store()
    for name in [Self.composed, Self.decomposed] {
      #expect(try store.log("create", name).status == 0)
      #expect(try store.log("append", name, input: bytes(name + "\n")).status == 0)
    }
    return store
  }

  @Test func logsOfAnArchiveAreToldApart() throws {
    let store = try twoLogs()
    let archive = store.folder.file("archive")
    #expect(try store.log("export", "--output", archive).status == 0)
    for name in [Self.composed, Self.decomposed] {
      #expect(try store.log("cat", name).output == bytes(name + "\n"))
      #expect(try store.log("cat", "--archive", archive, name).output == bytes(name + "\n"))
    }
  }

  @Test func inputsAreToldApart() throws {
    let store = Store()
    for (name, values) in [(Self.composed, "a\n"), (Self.decomposed, "b\nc\n")] {
      let arguments = ["append", "--input", name, "--local-input", name, "--create", "--clock", ""]
      let result = try store.run("ab-linearize", arguments, input: bytes(values))
      #expect(result.status == 0, "\(result.messages)")
    }
    let archive = store.folder.file("archive")
    #expect(try store.log("export", "--output", archive).status == 0)
    let inputs = ["--input", Self.composed, "--input", Self.decomposed]
    for source in [[], ["--archive", archive]] {
      let view = try store.run("ab-linearize", ["view", "--text"] + inputs + source)
      #expect(view.lines.sorted() == ["a", "b", "c"], "\(source) \(view.messages)")
      let only = try store.run("ab-linearize", ["view", "--text", "--input", Self.composed] + source)
      #expect(only.lines == ["a"])
    }
  }

  @Test func entriesAreToldApart() throws {
    let registry = try RegistryStore()
    for (name, owner) in [(Self.composed, "one"), (Self.decomposed, "two")] {
      try registry.append(
        .putEntry(Entry(name: name, driveKey: RegistryStore.entry(0).driveKey, type: "t", owner: owner)))
    }
    for (name, owner) in [(Self.composed, "one"), (Self.decomposed, "two")] {
      let history = try registry.view("history", name, "--json")
      #expect(try history.lines.map { try JSON(parsing: $0)["value"]?["owner"] } == [.string(owner)])
      #expect(try JSON(parsing: registry.view("get", name, "--json").text)["owner"] == .string(owner))
    }
  }

  /// A name may look like a field and its value.
  @Test func nameMayContainAnEqualsSign() throws {
    let registry = try RegistryStore()
    for name in ["a", "name=a", "b"] {
      try registry.append(.putEntry(Entry(name: name, driveKey: RegistryStore.entry(0).driveKey, type: "t")))
    }
    for (text, name) in [("a", "a"), ("name=a", "name=a"), ("name=b", "b")] {
      #expect(try JSON(parsing: registry.view("get", text, "--json").text)["name"] == .string(name))
      let history = try registry.view("history", text, "--json")
      #expect(try history.lines.map { try JSON(parsing: $0)["value"]?["name"] } == [.string(name)])
    }
  }

  /// Records keep all members and digits, both as lines and as frames.
  @Test func streamsKeepMembersAndNumbers() throws {
    let record =
      #"{"type":"note","\#(Self.composed)":1,"\#(Self.decomposed)":[18446744073709551615,-0.12345678901234567891]}"#
    let lines = record + "\n{\"type\":\"end\",\"records\":1}\n"
    let store = Store()
    #expect(try store.log("stream", input: bytes(lines)).output == bytes(lines))
    let frames = try store.log("stream", "--frames", input: bytes(lines))
    #expect(frames.status == 0)
    #expect(try store.log("stream", input: frames.output).output == bytes(lines))
  }

  // MARK: Displayed names are accepted

  @Test func displayedNodeNamesAreAccepted() throws {
    let store = Store()
    let arguments = ["append", "--input", "a\tb", "--local-input", "a\tb", "--create", "--clock", ""]
    #expect(try store.run("ab-linearize", arguments, input: bytes("x\n")).status == 0)
    #expect(try store.run("ab-linearize", ["clock", "--input", "a\tb"]).text == "a\\tb:1\n")
    #expect(try store.run("ab-linearize", ["graph", "--input", "a\tb"]).text.hasSuffix(" a\\tb:1\n"))
    for name in ["a\tb", "a\\tb"] {
      let explained = try store.run("ab-linearize", ["explain", "--input", name, name + ":1"])
      #expect(explained.status == 0, "\(explained.messages)")
    }
  }

  @Test func namesWithSlashesAreListedUnchanged() throws {
    let store = Store()
    for name in ["site1/kitchen", "site1/cellar/left", "hall\tway"] {
      #expect(try store.log("create", name).status == 0)
      #expect(try store.log("append", name, input: bytes(name + "\n")).status == 0)
    }
    let names = try store.log("ls", "--json").lines.map { try JSON(parsing: $0)["name"]?.string }
    #expect(names == ["site1/kitchen", "site1/cellar/left", "hall\tway"])
    let listed = try store.log("ls").lines.dropFirst().map { String($0.prefix { $0 != " " }) }
    #expect(listed == ["site1/kitchen", "site1/cellar/left", "hall\\tway"])
    for (name, shown) in zip(names, listed) { #expect(try store.log("cat", shown).text == (name ?? "") + "\n") }
  }

  /// Older stores hold only hashes of namespaces.
  @Test func namespaceWithoutANameIsFoundAndLearned() throws {
    let store = Store()
    #expect(try store.log("create", "site1/kitchen").status == 0)
    try store.sql("DELETE FROM meta WHERE key LIKE 'namespace%'")
    let shown = try #require(try store.log("ls").lines.last?.split(separator: " ").first.map(String.init))
    #expect(shown.hasPrefix("(") && shown.hasSuffix(")/kitchen"))
    #expect(try store.log("append", shown, input: bytes("x\n")).status == 0)
    #expect(try store.log("create", shown).status == 5)
    #expect(try store.log("append", "site1/kitchen", input: bytes("y\n")).status == 0)
    #expect(try store.log("cat", "site1/kitchen").lines == ["x", "y"])
    #expect(try JSON(parsing: store.log("ls", "--json").text)["name"] == "site1/kitchen")
  }

  @Test func storeMayBeNamedLikeAURI() throws {
    let folder = TemporaryDirectory()
    for name in ["file:x", "file:y?mode=memory"] {
      let create = try Command(
        Command.tool("hc-log"), ["create", "--store", name, "events"], environment: ["HOME": folder.path],
        folder: folder.path
      ).run()
      #expect(create.status == 0, "\(create.messages)")
      #expect(try Command("ls", [folder.file(name)]).run().text.contains("store.db\n"))
    }
  }

  /// An argument that is not UTF-8 causes a warning. Without it, the command would silently create a file with another
  /// name.
  @Test func argumentsThatAreNotUTF8CauseAWarning() throws {
    let store = Store()
    let made = try store.shell("hc-log create $'caf\\xe9'")
    #expect(made.status == 0)
    #expect(made.messages.contains("warning: an argument is not UTF-8, and is read as caf\u{fffd}\n"))
    #expect(try store.log("info", "caf\u{fffd}").errors.isEmpty)
  }

  @Test func provenBlockIsByteExact() throws {
    let store = try Store.withLog(["one"])
    let proof = try store.log("proof", "events", "0")
    #expect(try store.log("proof", "--check", input: proof.output).output == bytes("one"))
  }
}
