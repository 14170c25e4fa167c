import Corestore
import Glibc
import Hypercore
import JSON
import TestSupport
import Testing

/// Large files of drives that lie in their folder only, not in the store.
@Suite(.timeLimit(.minutes(2))) struct DriveInPlaceTests {
  /// A store with a drive of a large file and a small one, imported in place.
  private func published(_ options: String...) throws -> (store: Store, key: String) {
    let store = Store()
    let made = try store.shell("mkdir source; seq 9000000 >source/large; echo small >source/small")
    try #require(made.status == 0, "\(made.messages)")
    let key = try #require(try store.drive("create", "drive").lines.first)
    let result = try store.run("hc-drive", ["import", "source", "drive"] + options)
    #expect(result.status == 0 && result.lines == ["+ /large", "+ /small"], "\(result.messages)")
    return (store, key)
  }

  private func megabytes(_ store: Store, _ folder: String) throws -> Int {
    try Int(#require(try store.shell("du -sm \(folder)").text.split(separator: "\t").first)) ?? 0
  }

  private func info(_ store: Store, _ key: String = "drive", in folder: String = "store") throws -> JSON {
    try #require(try store.drive("info", key, "--json", "--store", folder).records.first)
  }

  @Test func largeFilesAreOnDiskOnce() throws {
    let (store, key) = try published("--in-place")
    #expect(try megabytes(store, "store") < 5)
    #expect(try store.drive("cat", "drive", "large", "-r", "-8..").text == "9000000\n")
    let server = try DriveServer(store)
    let copy = ["get", "--in-place", key, "--store", "copy", "--output", "out"]
    let result = try store.run("hc-drive", copy + ["--peer", server.peer])
    #expect(result.status == 0 && result.lines == ["+ /large", "+ /small"], "\(result.messages)")
    #expect(try store.shell("diff -r source out").status == 0)
    #expect(try megabytes(store, "copy") < 5)
    try server.stop()
    // The copy serves from there.
    let second = try DriveServer(store, "--store", "copy")
    let third = try store.run("hc-drive", ["cat", key, "large", "--store", "third", "--peer", second.peer])
    #expect(third.status == 0 && third.output.count == 70_888_896, "\(third.messages)")
    try second.stop()
    #expect(try store.drive("verify", key, "--store", "copy").text == "2 files checked, all valid\n")
    #expect(try store.run("hc-drive", copy).output.isEmpty)
    for log in ["drive/db", "drive/blobs"] { #expect(try store.log("verify", log).status == 0) }
  }

  @Test func changedAndMovedFilesAreNamedAndFound() throws {
    let (store, _) = try published("--in-place")
    let path = store.folder.file("source/large")
    _ = try store.shell("touch source/large")
    for arguments in [["info"], ["verify"], ["cat", "large"]] {
      let result = try store.run("hc-drive", [arguments[0], "drive"] + arguments[1...])
      #expect(result.messages.contains("warning: \(path) has changed"), "\(arguments): \(result.messages)")
    }
    #expect(try info(store)["storedFiles"]?.unsigned == 1)
    let version = try info(store)["version"]
    // The same bytes need no new version.
    for change in ["true", "mv source elsewhere; ln -s elsewhere source"] {
      _ = try store.shell(change)
      let result = try store.drive("import", "--in-place", "source", "drive")
      #expect(result.status == 0 && result.output.isEmpty, "\(result.messages)")
      #expect(try info(store)["version"] == version && info(store)["storedFiles"]?.unsigned == 2)
    }
    // Other bytes are a new version; the old ones are gone.
    _ = try store.shell("echo more >>elsewhere/large")
    #expect(try store.drive("import", "--in-place", "source", "drive").lines == ["~ /large"])
    #expect(try store.drive("verify", "drive").text == "2 files checked, all valid\n")
    let old = try store.drive("cat", "drive", "large", "--at", "3")
    #expect(old.status == 1 && old.messages.contains("elsewhere/large has changed"), "\(old.messages)")
    #expect(try store.drive("free", "drive").status == 0)
    #expect(try store.drive("verify", "drive").messages.isEmpty)
  }

  @Test func storedFilesMakeRoom() throws {
    let (store, _) = try published()
    #expect(try info(store)["inPlace"] == 0)
    #expect(try store.drive("import", "--in-place", "source", "drive").output.isEmpty)
    #expect(try info(store)["inPlace"] == 70_888_896)
    #expect(try store.drive("verify", "drive").text == "2 files checked, all valid\n")
    // The space in the store is used again.
    let size = try megabytes(store, "store")
    _ = try store.shell("mkdir other; tac source/large >other/large")
    #expect(try store.drive("create", "other").status == 0)
    #expect(try store.drive("import", "other", "other").lines == ["+ /large"])
    #expect(try megabytes(store, "store") < size + 20)
  }

  @Test func killedDownloadContinuesInTheFolder() throws {
    let (store, key) = try published("--in-place")
    let contents = try #require(try info(store)["contentKey"]?.string)
    func arrived() -> [FiledBlocks] {
      let copy = try? Corestore(directory: store.folder.file("copy"), options: StoreOptions(isReadOnly: true))
      return (try? copy?.get(id: contents, isReadOnly: true).filedBlocks()) ?? []
    }
    var server = try DriveServer(store, "drive")
    let download = ["get", "--in-place", key, "--store", "copy", "--output", "out", "--peer"]
    let process = try store.command("hc-drive", download + [server.peer]).start()
    while arrived().isEmpty { usleep(1_000) }
    process.signal(SIGKILL)
    _ = try process.finish()
    try server.stop()
    // From now on, the server lacks the blocks that have arrived, so that none can be fetched again.
    let blocks = arrived().map(\.blocks)
    #expect(!blocks.isEmpty && blocks.reduce(0) { $0 + $1.count } < 68)
    for range in blocks {
      #expect(try store.log("clear", contents, "\(range.lowerBound)..\(range.upperBound)").status == 0)
    }
    server = try DriveServer(store, "drive")
    let result = try store.run("hc-drive", download + [server.peer])
    #expect(result.status == 0 && result.lines.contains("+ /large"), "\(result.messages)")
    #expect(try store.shell("diff -r source out && [ -z \"$(ls -d out/.hc*)\" ]").status == 0)
    try server.stop()
  }

  @Test func whatCannotBeInPlaceIsNamed() throws {
    let (store, _) = try published()
    _ = try store.shell("head -c 32 /dev/urandom >key")
    #expect(try store.drive("create", "secret", "--encryption-key", "key").status == 0)
    for (arguments, message) in [
      (["import", "--in-place", "source", "secret", "--encryption-key", "key"], "an encrypted drive needs a copy"),
      (["get", "--in-place", "drive", "-o", "out"], "this store writes the drive"),
    ] {
      let result = try store.run("hc-drive", arguments)
      #expect(result.status == 5 && result.messages.contains(message), "\(arguments): \(result.messages)")
    }
  }

  @Test func backupSaysWhatItLacks() throws {
    let (store, key) = try published("--in-place")
    let backup = try store.run("registry-admin", ["backup", "backup.hcb"])
    #expect(
      backup.status == 0 && backup.messages.contains("68 MiB of drives are not in the backup"), "\(backup.messages)")
    #expect(try store.run("registry-admin", ["restore", "backup.hcb", "--storage", "new"]).status == 0)
    #expect(try info(store, key, in: "new")["storedFiles"]?.unsigned == 1)
    let found = try store.drive("get", "--in-place", key, "--store", "new", "--output", "source")
    #expect(found.status == 0 && found.output.isEmpty, "\(found.messages)")
    #expect(try store.drive("verify", key, "--store", "new").text == "2 files checked, all valid\n")
  }

  @Test func runningServerNamesAChangedFileAndServesTheOthers() throws {
    let (store, key) = try published("--in-place")
    let server = try DriveServer(store)
    _ = try store.shell("touch -d yesterday source/large")
    let get = ["get", "--in-place", key, "--store", "copy", "--output", "out", "--peer", server.peer]
    let part = try store.run("hc-drive", get)
    #expect(part.status == 1 && part.lines == ["+ /small"], "\(part.messages)")
    try server.process.wait { _, messages in messages.contains("source/large") }
    #expect(try store.drive("import", "--in-place", "source", "drive").status == 0)
    let rest = try store.run("hc-drive", get)
    #expect(rest.status == 0 && rest.lines == ["+ /large"], "\(rest.messages)")
    try server.stop()
  }
}
