import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import Testing

@testable import NodeCore

/// Operations at which the programs of other members might stop.
@Suite struct MembersInDoubtTests {
  private let deletion = DatabaseOperation.change(Change(.delete, .entries, RegistryView.key("a")))

  private func add(_ member: MemoryCluster.Member, in cluster: MemoryCluster) throws -> Fixed32 {
    let key = try #require(member.node.localKey)
    try cluster.members[0].node.base.append(RegistryOperation.addWriter(WriterKey(key)).encoded())
    return key
  }

  private func keys(_ doubt: MembersInDoubt?) -> [Fixed32] { doubt?.members.map(\.key) ?? [] }

  /// All members recognise a node of another program, even without a connection to it, until an operator confirms it at
  /// any one of them.
  @Test func nodesWithoutCardsAreInDoubt() throws {
    let cluster = MemoryCluster(seed: 1)
    for _ in 0..<2 { try cluster.add() }
    let other = try cluster.add(cards: false)
    cluster.connect(0, 1)
    cluster.connect(1, 2)
    _ = try add(cluster.members[1], in: cluster)
    let silent = try add(other, in: cluster)
    #expect(try cluster.run { other.node.base.isIndexer })
    try cluster.run(3_000)
    let own = cluster.members[..<2]
    let removal = DatabaseOperation.removeWriter(silent.bytes)
    for member in own {
      #expect(keys(try member.driver.doubt(about: deletion)) == [silent])
      #expect(keys(try member.driver.doubt(about: removal)) == [silent])
      #expect(keys(try member.node.doubt(about: deletion)) == [silent], "as the store tells it")
      for operation: ModelOperation in [
        .putVersion(name: "m", version: []), .moveRefs(name: "m", []), .renameModel(name: "m", newName: "n"),
        .deleteVersion(name: "m", try #require(VersionID(Array(repeating: 0, count: 20)))), .noteCopies([]),
      ] {
        #expect(keys(try FeatureGate(member.node).doubt(about: .model(operation))) == [silent], "\(operation)")
      }
      #expect(keys(try FeatureGate(member.node).doubt(about: .extend(parent: Fixed32(), text: []))) == [silent])
      for operation in [DatabaseOperation.addWriter(silent.bytes), .change(Change(.put, .entries, Entry.plain.value))] {
        #expect(try member.driver.doubt(about: operation) == nil)
      }
    }
    try cluster.members[1].node.confirm(Confirmations([silent]))
    #expect(try cluster.members[1].driver.doubt(about: deletion) == nil)
    #expect(try cluster.run { try own[0].node.doubt(about: deletion) == nil })
    let resolve = DatabaseOperation.Common.resolve.rawValue
    #expect(try cluster.run { try own[0].node.confirmations().knows(silent, resolve) })
  }

  /// Just after a start, no cards have arrived yet, but the store says which operations the nodes support.
  @Test func ourNodesAreNeverInDoubt() throws {
    let cluster = MemoryCluster(seed: 2)
    let store = try Corestore.inMemory(primaryKey: Fixed32([UInt8](repeating: 7, count: 32)))
    try cluster.add(store)
    #expect(try cluster.members[0].driver.doubt(about: deletion) == nil, "alone")
    try cluster.add()
    cluster.connectAll()
    try cluster.run(100)
    _ = try add(cluster.members[1], in: cluster)
    cluster.members[0].driver.committed(at: cluster.now)
    #expect(try cluster.members[0].driver.doubt(about: deletion) == nil)
    #expect(try cluster.members[0].node.doubt(about: deletion) == nil, "for other processes")
    try cluster.run(3_000)
    try cluster.stop(0)
    #expect(try RegistryNode(store).doubt(about: deletion) == nil)
  }

  /// Commands and stages read cards from the store, and may do so long before the next round of heartbeats.
  @Test(arguments: [true, false]) func newMemberIsKnownAtOnce(isConnectedToAll: Bool) throws {
    let cluster = MemoryCluster(seed: 6)
    for _ in 0..<3 { try cluster.add() }
    cluster.connect(0, 1)
    cluster.connect(1, 2)
    let key = try add(try cluster.add(), in: cluster)
    cluster.members[0].driver.committed(at: cluster.now)
    try cluster.run(500)
    func doubted() throws -> [[Fixed32]] {
      try cluster.members[..<3].map { keys(try $0.node.doubt(about: deletion)) }
    }
    #expect(try doubted().allSatisfy { $0.contains(key) })
    for other in isConnectedToAll ? 0...2 : 0...0 { cluster.connect(3, other) }
    try cluster.run(100)
    #expect(try doubted() == [[], [], []])
    // The log learns the member's name from this event.
    for member in cluster.members[..<3] {
      #expect(member.events.contains { if case .introduced(let card) = $0 { card.writer == key } else { false } })
    }
  }

  /// A member that never connected may be any program, but removing it cannot harm it.
  @Test func absentMemberCanBeWithdrawn() throws {
    let cluster = MemoryCluster(seed: 3)
    try cluster.add()
    let absent = try add(try cluster.add(), in: cluster)
    let founder = cluster.members[0].driver
    #expect(keys(try founder.doubt(about: deletion)) == [absent])
    let removal = DatabaseOperation.removeWriter(absent.bytes)
    #expect(try founder.doubt(about: removal) == nil)
    try founder.node.base.append(removal.encoded())
    #expect(try founder.doubt(about: deletion) == nil)
  }

  @Test func serviceRefusesOperationsInDoubt() throws {
    let cluster = MemoryCluster(seed: 4)
    try cluster.add()
    let absent = try add(try cluster.add(), in: cluster)
    let node = cluster.members[0].node
    let service = RegistryService(node, rights: RegistryRights(unnamedWriters: .all))
    let call = RegistryService.Call(caller: absent, method: "delete-entry", value: EntryName("a").encoded())
    #expect(try service.respond(to: [call])[0].get().isEmpty, "a program that uses the library decides itself")
    service.usesFeatureGate = true
    let put = RegistryService.Call(caller: absent, method: "put-entry", value: Entry.plain.encoded())
    let length = node.base.local?.length ?? 0
    let rename = RegistryService.Call(caller: absent, method: "rename-entry", value: Renaming("a", to: "b").encoded())
    let results = service.respond(to: [call, put, rename])
    #expect(try results[1].get().isEmpty)
    for result in [results[0], results[2]] {
      guard case .failure(.refused(let text, "MEMBER_IN_DOUBT")) = result else {
        Issue.record("\(result)")
        continue
      }
      #expect(text.contains("registry-admin confirm"))
    }
    #expect(node.base.local?.length == length + 1)
    try node.confirm(Confirmations([absent]))
    #expect(try service.respond(to: [call])[0].get().isEmpty)
  }

  @Test func confirmationsCanBeDecoded() throws {
    let keys = (1...3).map { Fixed32([UInt8](repeating: $0, count: 32)) ?? Fixed32() }
    let confirmations = Confirmations(keys)
    let bytes = confirmations.encoded()
    #expect(try Confirmations(decoding: bytes) == confirmations)
    let earlier = try Confirmations(decoding: [1] + keys[0].bytes + [3])
    #expect(earlier.knows(keys[0], RegistryOperation.removeWriter(WriterKey(keys[0])).id))
    #expect(!earlier.knows(keys[0], RegistryOperation.deleteEntry(EntryName("a")).id), "it came later")
    #expect(
      RegistryOperation.ids.max() == DatabaseOperation.Common.forgetRefusals.rawValue,
      "`confirm` asks about the newest operation")
    for end in bytes.indices {
      #expect(throws: DecodingError.self) { try Confirmations(decoding: Array(bytes[..<end])) }
    }
  }
}

extension Entry {
  fileprivate static let plain = Entry(name: "a", driveKey: Fixed32(), type: "text")
}

extension RegistryNode {
  /// The gate's verdict by the stored heartbeats, as a command finds it.
  fileprivate func doubt(about operation: DatabaseOperation) throws -> MembersInDoubt? {
    try FeatureGate(self).doubt(about: operation)
  }
}

extension NodeDriver {
  /// The gate's verdict by the newest heartbeats, as a call finds it.
  fileprivate func doubt(about operation: DatabaseOperation) throws -> MembersInDoubt? {
    try FeatureGate(node) { self.card(of: $0) }.doubt(about: operation)
  }
}
