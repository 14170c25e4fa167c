import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import Testing

@Suite struct RegistryServiceTests {
  private let alice = Fixed32([UInt8](repeating: 1, count: 32)) ?? Fixed32()
  private let root = Fixed32([UInt8](repeating: 2, count: 32)) ?? Fixed32()
  private let drive = Fixed32([UInt8](repeating: 3, count: 32)) ?? Fixed32()

  private func service(isWriteOpen: Bool = true) throws -> RegistryService {
    let node = try RegistryNode(Corestore.inMemory())
    let rights = RegistryRights(unnamedWriters: isWriteOpen ? .all : .none, administrators: [root])
    return RegistryService(node, rights: rights)
  }

  private func call(
    _ method: String, _ request: some CompactEncodable, by caller: Fixed32? = nil
  )
    -> RegistryService.Call
  {
    RegistryService.Call(caller: caller ?? alice, method: method, value: request.encoded())
  }

  private func entry(_ name: String) -> Entry { Entry(name: name, driveKey: drive, type: "text") }

  @Test func aLongListTakesSeveralBatchesAndLeavesOthersTheirShare() throws {
    let service = try service()
    _ = service.respond(to: (0..<700).map { call("put-entry", entry("e\($0)")) })
    var (long, short) = (call("list-entries", ListRequest(limit: 1000)), call("list-entries", ListRequest(), by: root))
    let whole = service.respond(to: [long])
    (long.state, short.state) = (CallState(), CallState())
    let first = service.respond(to: [long, short, call("get-entry", EntryName("e1"))])
    #expect(first[0] == .failure(.repliesAreLarge))
    #expect(try ListResponse(decoding: first[1].get()).entries.count == 100)
    #expect(try EntryResult(decoding: first[2].get()).entry?.name == "e1")
    #expect(service.respond(to: [long]) == whole)
  }

  @Test func aPageShowsTheStateOfItsFirstSlice() throws {
    let service = try service()
    _ = service.respond(to: (0..<700).map { call("put-entry", entry("e\($0)")) })
    var list = call("list-entries", ListRequest(limit: 1000))
    let whole = service.respond(to: [list])
    list.state = CallState()
    #expect(service.respond(to: [list]) == [.failure(.repliesAreLarge)])
    _ = service.respond(to: [call("rename-entry", Renaming("e0", to: "z"))])
    #expect(service.respond(to: [list]) == whole)
    list.state = nil
    #expect(service.respond(to: [list]) != whole)
  }

  @Test func longNamesAreRefusedButCanBeDeleted() throws {
    let service = try service()
    let long = String(repeating: "x", count: 1_025)
    try service.node.base.append(RegistryOperation.putEntry(entry(long)).encoded())
    let results = service.respond(to: [
      call("put-entry", entry(long + "y")), call("put-entry", Entry(name: "a", driveKey: drive, type: long)),
      call("rename-entry", Renaming(long, to: long + "y")), call("delete-entry", EntryName(long)),
    ])
    let codes = results.map { if case .failure(let failure) = $0 { failure.code } else { "OK" } }
    #expect(codes == ["TOO_LARGE", "TOO_LARGE", "TOO_LARGE", "OK"])
    #expect(try service.node.view.count() == 0)
  }

  @Test func batchReadsItsOwnWrites() throws {
    let service = try service()
    let results = service.respond(to: [
      call("get-entry", EntryName("a")), call("put-entry", entry("a")), call("put-entry", entry("b")),
      call("get-entry-by-drive-key", DriveKey(drive)), call("list-entries", ListRequest(type: "text")),
    ])
    #expect(try EntryResult(decoding: results[0].get()).entry?.name == "a")
    #expect(try results[1].get().isEmpty)
    #expect(try EntryResult(decoding: results[3].get()).entry?.name == "a")
    #expect(try ListResponse(decoding: results[4].get()).entries.map(\.name) == ["a", "b"])
  }

  @Test func ensureEntryAppendsNothingForEqualEntries() throws {
    let service = try service()
    let decomposed = Entry(name: "a", driveKey: drive, type: "te\u{301}")
    _ = service.respond(to: [call("put-entry", Entry(name: "a", driveKey: drive, type: "t\u{e9}"))])
    let before = service.node.base.local?.length ?? 0
    func ensure(_ entries: Entry...) -> UInt64 {
      let results = service.respond(to: entries.map { call("ensure-entry", $0) })
      #expect(results.allSatisfy { (try? $0.get().isEmpty) == true })
      return (service.node.base.local?.length ?? 0) - before
    }
    #expect(ensure(Entry(name: "a", driveKey: drive, type: "t\u{e9}")) == 0)
    #expect(ensure(entry("b"), entry("b")) == 1)
    #expect(ensure(entry("b")) == 1)
    // Equal-looking text with different bytes is different.
    #expect(ensure(decomposed, entry("b")) == 2)
    // Each call sees the results of the calls before it.
    let results = service.respond(to: [
      call("delete-entry", EntryName("b")), call("ensure-entry", entry("b")), call("get-entry", EntryName("b")),
    ])
    #expect(try EntryResult(decoding: results[2].get()).entry == entry("b"))
    #expect((service.node.base.local?.length ?? 0) - before == 4)
  }

  @Test func renamingIsOneAtomicBatch() throws {
    let service = try service()
    func respond(_ calls: RegistryService.Call...) -> [String?] {
      service.respond(to: calls).map { if case .failure(.refused(_, let code)) = $0 { code } else { nil } }
    }
    let described = Entry(name: "a", driveKey: drive, type: "text", description: "one", owner: "me")
    #expect(respond(call("put-entry", described), call("put-entry", entry("b"))) == [nil, nil])
    let log = try #require(service.node.base.local)
    let before = log.length
    #expect(respond(call("rename-entry", Renaming("a", to: "c"))) == [nil])
    let messages = try (before..<log.length).map { try OplogMessage(decoding: log.block(at: $0)) }
    #expect(messages.map(\.batch) == [2, 1])
    var renamed = described
    renamed.name = "c"
    #expect(try service.node.view.list(ListRequest()).entries == [entry("b"), renamed])

    let length = log.length
    #expect(respond(call("rename-entry", Renaming("a", to: "d"))) == ["NO_SUCH_ENTRY"])
    #expect(respond(call("rename-entry", Renaming("b", to: "c"))) == ["NAME_TAKEN"])
    #expect(respond(call("rename-entry", Renaming("b", to: "b"))) == ["NAME_TAKEN"])
    #expect(respond(call("rename-entry", Renaming("b", to: ""))) == ["BAD_ENTRY"])
    #expect(log.length == length)
    // Each call sees the effects of the calls before it, and a refused call has no effect.
    let codes = respond(
      call("rename-entry", Renaming("b", to: "")), call("rename-entry", Renaming("b", to: "d")),
      call("rename-entry", Renaming("b", to: "e")), call("rename-entry", Renaming("c", to: "b")),
      call("delete-entry", EntryName("b")))
    #expect(codes == ["BAD_ENTRY", nil, "NO_SUCH_ENTRY", nil, nil])
    #expect(try service.node.view.list(ListRequest()).entries == [entry("d")])
  }

  @Test func whileAnotherProcessWritesCallsThatWriteAreNotDecided() throws {
    let service = try service()
    _ = service.respond(to: [call("put-entry", entry("a"))])
    let results = service.respond(
      to: [
        call("rename-entry", Renaming("x", to: "y")), call("put-entry", entry("b")), call("put-entry", entry("")),
        call("get-entry", EntryName("a")),
      ], isReadingOnly: true)
    for result in results[..<2] {
      guard case .failure(.busy) = result else { Issue.record("\(result)"); continue }
    }
    #expect(throws: RegistryFailure.refused("The entry has no name", code: "BAD_ENTRY")) { try results[2].get() }
    #expect(try EntryResult(decoding: results[3].get()).entry == entry("a"))
    #expect(try service.node.view.count() == 1)
  }

  @Test func callsShareOneAtomicBatch() throws {
    let service = try service()
    let before = service.node.base.local?.length ?? 0
    _ = service.respond(to: (0..<5).map { call("put-entry", entry("e\($0)")) })
    let log = try #require(service.node.base.local)
    #expect(log.length == before + 5)
    let batches = try (before..<log.length).map { try OplogMessage(decoding: log.block(at: $0)).batch }
    #expect(batches == [5, 4, 3, 2, 1])
    #expect(try service.node.status().signedLength == service.node.status().viewLength)
  }

  /// The answers to simultaneous calls share one size limit, so that they fit into memory.
  @Test func answersShareOneSizeLimit() throws {
    let service = try service()
    let large = Entry(name: "a", driveKey: drive, type: "t", description: String(repeating: "x", count: 1000))
    _ = service.respond(to: [call("put-entry", large)])
    let reads = [RegistryService.Call](repeating: call("get-entry", EntryName("a")), count: 5)
    let results = service.respond(to: reads + [call("put-entry", entry("b"))], replyByteCount: 1500)
    for result in results[..<2] { #expect(try EntryResult(decoding: result.get()).entry == large) }
    for result in results[2..<5] {
      #expect(throws: RegistryFailure.repliesAreLarge) { try result.get() }
    }
    // Writes are still carried out, exactly once.
    #expect(try results[5].get() == [])
  }

  @Test func invalidCallsDoNotAffectOthers() throws {
    let service = try service()
    let results = service.respond(to: [
      call("put-entry", entry("")), call("put-entry", entry("good")), call("no-such", entry("x")),
      RegistryService.Call(caller: alice, method: "put-entry", value: [0xff]),
      RegistryService.Call(
        caller: alice, method: "put-entry",
        value: [UInt8](repeating: 0, count: RegistryService.maximumOperationSize + 1)),
    ])
    #expect(throws: RegistryFailure.self) { try results[0].get() }
    #expect(try results[1].get().isEmpty)
    #expect(throws: RegistryFailure.unknownMethod("no-such")) { try results[2].get() }
    #expect(throws: RegistryFailure.self) { try results[3].get() }
    #expect(throws: RegistryFailure.self) { try results[4].get() }
    #expect(try service.node.view.get("good") != nil)
  }

  @Test func rightsDependOnTheKey() throws {
    let service = try service(isWriteOpen: false)
    let writer = WriterKey(drive)
    let results = service.respond(to: [
      call("put-entry", entry("a")), call("put-entry", entry("a"), by: root), call("add-writer", writer),
      call("add-writer", writer, by: root), call("status", EntryName("")),
    ])
    #expect(throws: RegistryFailure.self) { try results[0].get() }
    #expect(try results[1].get().isEmpty)
    #expect(throws: RegistryFailure.self) { try results[2].get() }
    #expect(try results[3].get().isEmpty)
    let status = try Status(decoding: results[4].get())
    #expect(status.writers?.contains { $0.key == drive } == true)
  }

  @Test func lastIndexerCannotBeRemoved() throws {
    let service = try service()
    let own = try #require(service.node.localKey)
    let results = service.respond(to: [
      call("remove-writer", WriterKey(own), by: root), call("remove-writer", WriterKey(drive), by: root),
    ])
    for result in results { #expect(throws: RegistryFailure.self) { try result.get() } }
    #expect(service.node.base.isWritable)
  }

  @Test func newRegistryKeepsItsViewKey() throws {
    let store = try Corestore.inMemory()
    let node = try RegistryNode(store)
    let key = try node.status().viewKey
    _ = RegistryService(node, rights: RegistryRights(unnamedWriters: .all)).respond(to: [call("put-entry", entry("a"))])
    #expect(try node.status().viewKey == key)
    #expect(try RegistryNode.baseKey(in: store) == node.base.key)
    let again = try RegistryNode(store)
    #expect(try again.status().viewKey == key)
    #expect(try again.view.get("a")?.name == "a")
    #expect(throws: RegistryNodeError.self) { try RegistryNode(store, bootstrap: drive) }
  }
}
