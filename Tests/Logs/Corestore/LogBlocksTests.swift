import Corestore
import Hypercore
import TestSupport
import Testing

/// An actor that owns a store, as programs have it.
private actor Reader {
  private let store: Corestore
  private let log: Hypercore
  private(set) var seen: [String] = []

  init(_ store: sending Corestore) throws {
    self.store = store
    log = try store.get(name: "events")
  }

  func append(_ text: String) throws { try log.append([Array(text.utf8)]) }
  func truncate(to length: UInt64) throws { try log.truncate(to: length) }

  func follow(until last: String, from index: UInt64 = 0) async throws {
    for try await block in try store.blocks(of: log, from: index) {
      seen.append(String(decoding: block, as: UTF8.self))
      if seen.last == last { return }
    }
  }
}

@Suite(.timeLimit(.minutes(5))) struct LogBlocksTests {
  @Test func blocksOfOtherProcessesArrive() async throws {
    let folder = TemporaryDirectory()
    let reader = try Reader(Corestore(directory: folder.file("store")))
    try await reader.append("one")
    async let end: Void = reader.follow(until: "four")
    try await eventually("the first block") { await !reader.seen.isEmpty }
    // Opened again, the store is another one, as in another process.
    let other = try Corestore(directory: folder.file("store")).get(name: "events")
    for text in ["two", "three"] { try other.append([Array(text.utf8)]) }
    try await eventually("the blocks of the other process") { await reader.seen.count >= 3 }
    try await reader.append("four")
    try await end
    #expect(await reader.seen == ["one", "two", "three", "four"])
  }

  @Test func storesInMemoryAreFollowed() async throws {
    let reader = try Reader(Corestore.inMemory())
    try await reader.append("one")
    async let end: Void = reader.follow(until: "three", from: 1)
    for text in ["two", "three"] { try await reader.append(text) }
    try await end
    #expect(await reader.seen == ["two", "three"])
  }

  @Test func removedBlocksAreReported() async throws {
    let reader = try Reader(Corestore.inMemory())
    for text in ["one", "two"] { try await reader.append(text) }
    let end = Task { try await reader.follow(until: "three") }
    try await eventually("both blocks") { await reader.seen.count >= 2 }
    try await reader.truncate(to: 1)
    await #expect(throws: LogBlocks.Truncated.self) { try await end.value }
  }

  @Test func theLoopEndsWithItsTask() async throws {
    let reader = try Reader(Corestore.inMemory())
    let task = Task { try await reader.follow(until: "never") }
    task.cancel()
    try await task.value
    #expect(await reader.seen.isEmpty)
  }
}
