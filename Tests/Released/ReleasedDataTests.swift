import JSON
import TestSupport
import Testing

/// Data that a released version has stored can be opened, without loss. The files were made with the tools of that
/// version. What only one release has stored, such as drives, is opened by its scripts.
@Suite struct ReleasedDataTests {
  private func copy(_ release: Release, into folder: TemporaryDirectory) throws {
    _ = try Command("cp", ["-R", release.path("store"), folder.path]).run()
    // Secrets that others can read are refused.
    _ = try Command("chmod", ["-R", "go=", folder.path]).run()
  }

  private func run(
    _ tool: String, _ arguments: [String], input: String = "", in folder: TemporaryDirectory
  ) throws -> String {
    let command = Command(
      try Command.tool(tool), arguments, input: Array(input.utf8),
      environment: ["HOME": folder.path, "HYPERTOOLS_STORE": folder.file("store")],
      folder: folder.path)
    let result = try command.run()
    #expect(result.status == 0, "\(tool) \(arguments): \(result.messages)")
    return result.text
  }

  @Test(arguments: Release.all) func storeOpensWhole(_ release: Release) throws {
    let folder = TemporaryDirectory()
    try copy(release, into: folder)
    let entries = try release.text("entries.ndjson")
    #expect(try run("hdb-view", ["scan", "--json"], in: folder) == entries)
    #expect(try run("hc-log", ["cat", "events"], in: folder) == "one\ntwo\nthree\n")
    #expect(try run("hc-log", ["cat", "cut"], in: folder) == "a\nb\ne\n")
    _ = try run("hc-log", ["verify"], in: folder)
    // The copy continues as the node's store.
    _ = try run("registry-admin", ["adopt"], in: folder)
    _ = try run("hc-log", ["append", "events"], input: "four\n", in: folder)
    #expect(try run("hc-log", ["cat", "events"], in: folder) == "one\ntwo\nthree\nfour\n")
    #expect(try run("hdb-view", ["scan", "--json"], in: folder) == entries)
  }

  /// A store of format 1 stays one that the first release can read, until a file lies outside of its database.
  @Test func storeKeepsItsVersionUntilFilesLieOutside() throws {
    let folder = TemporaryDirectory()
    try copy(Release(name: "5c7c3a2"), into: folder)
    func version() throws -> String {
      try Command("sqlite3", ["-readonly", folder.file("store/store.db"), "PRAGMA user_version"]).run().text
    }
    let script = "mkdir small big && seq 100000 >small/a && seq 9000000 >big/file"
    #expect(try Command("/bin/sh", ["-c", script], folder: folder.path).run().status == 0)
    _ = try run("registry-admin", ["adopt"], in: folder)
    _ = try run("hc-drive", ["create", "drive"], in: folder)
    #expect(try run("hc-drive", ["import", "small", "drive"], in: folder) == "+ /a\n")
    #expect(try version() == "1\n")
    #expect(try run("hc-drive", ["import", "--in-place", "big", "drive"], in: folder) == "+ /file\n")
    #expect(try version() == "2\n")
    #expect(try run("hc-drive", ["import", "big", "drive"], in: folder) == "")
    #expect(try version() == "3\n")
    #expect(try run("hc-log", ["cat", "events"], in: folder) == "one\ntwo\nthree\n")
    _ = try run("hc-log", ["verify"], in: folder)
  }

  @Test(arguments: Release.all) func backupIsRestored(_ release: Release) throws {
    let folder = TemporaryDirectory()
    _ = try run("registry-admin", ["restore", release.path("backup.hcb")], in: folder)
    let entries = try release.text("entries.ndjson")
    #expect(try run("hdb-view", ["scan", "--json"], in: folder) == entries)
  }

  @Test(arguments: Release.all) func archiveAndStreamsAreTaken(_ release: Release) throws {
    let folder = TemporaryDirectory()
    _ = try run("hc-log", ["import", release.path("logs.hca")], in: folder)
    let logs = try run("hc-log", ["ls", "--json"], in: folder).split(separator: "\n").map {
      try JSON(parsing: $0.description)
    }
    #expect(logs.count == 2)
    let contents = try logs.map { try run("hc-log", ["cat", $0.text("key")], in: folder) }
    #expect(contents.sorted() == ["a\nb\ne\n", "one\ntwo\nthree\n"])
    for name in ["stream.ndjson", "stream.frames"] {
      _ = try run("hc-log", ["create", name], in: folder)
      _ = try run("hc-log", ["append", "--stream", name, release.path(name)], in: folder)
      #expect(try run("hc-log", ["cat", name], in: folder) == "a\nb\ne\n")
    }
  }
}
