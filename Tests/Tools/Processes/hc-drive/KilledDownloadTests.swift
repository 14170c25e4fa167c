import Corestore
import Glibc
import Hypercore
import Hyperdrive
import JSON
import TestSupport
import Testing

/// A download of a drive that is killed continues where it stopped.
@Suite struct KilledDownloadTests {
  /// A store with a drive of the files that a shell script makes in the folder `source`.
  private func published(_ script: String) throws -> (store: Store, key: String) {
    let store = Store()
    let made = try store.shell("set -e; mkdir source; cd source; \(script)")
    try #require(made.status == 0, "\(made.messages)")
    let key = try #require(try store.drive("create", "drive").lines.first)
    let result = try store.run("hc-drive", ["import", "source", "drive"])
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

  @Test(arguments: [[], ["--in-place"]]) func killedDownloadContinues(options: [String]) throws {
    let (store, key) = try published("seq 9000000 >large; echo small >small")
    let contents = try contentKey(store)
    func log() -> Hypercore? {
      try? Corestore(directory: store.folder.file("copy"), options: StoreOptions(isReadOnly: true)).get(id: contents)
    }
    /// The store hears of a block before its file has it.
    func arrived() -> [UInt64] {
      let log = log()
      return ((try? log?.filedBlocks()) ?? []).flatMap(\.blocks).filter { (try? log?.get($0)) != nil }
    }
    var server = try DriveServer(store, "drive")
    let download = ["get", key, "--store", "copy", "--output", "out", "--timeout", "2m"] + options + ["--peer"]
    try kill(download, in: store, from: server, after: 50_000_000) { !arrived().isEmpty }
    try server.stop()
    // From now on, the server lacks the blocks that have arrived, so that none can be fetched again.
    let blocks = arrived()
    #expect(!blocks.isEmpty && blocks.count < 68)
    for range in blocks.map({ $0..<$0 + 1 }).joiningNeighbours() {
      #expect(try store.log("clear", contents, "\(range.lowerBound)..\(range.upperBound)").status == 0)
    }
    server = try DriveServer(store, "drive")
    let result = try store.run("hc-drive", download + [server.peer])
    #expect(result.status == 0 && result.lines == ["+ /large", "+ /small"], "\(result.messages)")
    #expect(try store.shell("diff -r source out").status == 0)
    // Without a peer, everything is there.
    try server.stop()
    #expect(try store.drive("verify", key, "--store", "copy").text == "2 files checked, all valid\n")
  }

  /// Other writers cut files in other ways, which a reader cannot know before the blocks arrive.
  @Test(arguments: [[100_000], [65_536, 65_536, 1_000, 130_072], [131_072]])
  func blocksOfAnySizeArrive(sizes: [Int]) throws {
    let store = Store()
    let bytes = (0..<1_300_000).map { UInt8(truncatingIfNeeded: $0 / 7) }
    let key = try #require(try store.drive("create", "drive").lines.first)
    try Drive(in: Corestore(directory: store.path).namespace("drive")).batch { batch in
      try batch.put(DrivePath("/file")) { writer in
        var (rest, count) = (bytes[...], 0)
        while !rest.isEmpty {
          try writer.write(block: Array(rest.prefix(sizes[count % sizes.count])))
          (rest, count) = (rest.dropFirst(sizes[count % sizes.count]), count + 1)
        }
      }
    }
    let server = try DriveServer(store, "drive")
    let result = try store.drive("get", key, "--store", "copy", "-o", "out", "--timeout", "2m", "--peer", server.peer)
    try server.stop()
    #expect(result.status == 0, "\(result.messages)")
    #expect(try readFile(store.folder.file("out/file")) == bytes)
    #expect(try store.shell("ls -A out copy/files | grep -c 'get-\\|part'").text == "0\n")
    #expect(try store.drive("verify", key, "--store", "copy").status == 0)
  }
}
