import Corestore
import Glibc
import Hypercore
import JSON
import TestSupport
import Testing

/// A download of a drive that is killed continues where it stopped.
@Suite struct KilledDownloadTests {
  /// A store with a drive of the files that a shell script makes in the folder `source`.
  private func published(_ script: String, _ options: String...) throws -> (store: Store, key: String) {
    let store = Store()
    let made = try store.shell("set -e; mkdir source; cd source; \(script)")
    try #require(made.status == 0, "\(made.messages)")
    let key = try #require(try store.drive("create", "drive").lines.first)
    let result = try store.run("hc-drive", ["import", "source", "drive"] + options)
    #expect(result.status == 0, "\(result.messages)")
    return (store, key)
  }

  private func contentKey(_ store: Store) throws -> String {
    try JSON(parsing: store.drive("info", "drive", "--json").output).text("contentKey")
  }

  /// Starts a download that gets no more than `byteCount`, and kills it as soon as it has stored something.
  private func kill(
    _ download: [String], in store: Store, from server: DriveServer, after byteCount: Int, hasBlocks: () -> Bool
  ) throws {
    let link = try StallingLink(to: server.peer, after: byteCount)
    let process = try store.command("hc-drive", download + [link.peer]).start()
    try eventually("the first blocks arrive", hasBlocks)
    process.signal(SIGKILL)
    #expect(try withExtendedLifetime(link) { try process.finish() }.status == 128 + SIGKILL)
  }

  @Test func killedDownloadContinues() throws {
    let (store, key) = try published("head -c 12000000 /dev/zero >zeros; echo small >a")
    let contents = try contentKey(store)
    let copy = store.folder.file("copy")
    func count() -> UInt64 {
      let other = try? Corestore(directory: copy, options: StoreOptions(isReadOnly: true))
      return (try? other?.get(id: contents, isReadOnly: true).contiguousLength) ?? 0
    }
    var server = try DriveServer(store, "drive")
    let download = ["get", key, "--store", "copy", "--output", "out", "--timeout", "2m", "--peer"]
    try kill(download, in: store, from: server, after: 8_000_000) { count() > 0 }
    try server.stop()
    // From now on, the server lacks the blocks that have arrived, so that none can be fetched again.
    let arrived = count()
    #expect(arrived > 0 && arrived < 185)
    #expect(try store.log("clear", contents, "0..\(arrived)").status == 0)
    server = try DriveServer(store, "drive")
    let result = try store.run("hc-drive", download + [server.peer])
    #expect(result.status == 0 && result.lines == ["+ /a", "+ /zeros"], "\(result.messages)")
    #expect(try store.shell("diff -r source out").status == 0)
    // Without a peer, everything is there.
    try server.stop()
    #expect(try store.drive("verify", key, "--store", "copy").text == "2 files checked, all valid\n")
  }

  @Test func killedDownloadContinuesInTheFolder() throws {
    let (store, key) = try published("seq 9000000 >large; echo small >small", "--in-place")
    let contents = try contentKey(store)
    func arrived() -> [FiledBlocks] {
      let copy = try? Corestore(directory: store.folder.file("copy"), options: StoreOptions(isReadOnly: true))
      return (try? copy?.get(id: contents, isReadOnly: true).filedBlocks()) ?? []
    }
    var server = try DriveServer(store, "drive")
    let download = ["get", "--in-place", key, "--store", "copy", "--output", "out", "--timeout", "2m", "--peer"]
    try kill(download, in: store, from: server, after: 50_000_000) { !arrived().isEmpty }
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
}
