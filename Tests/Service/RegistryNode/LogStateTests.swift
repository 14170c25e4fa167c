import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import Testing

/// Who may append to a node's log after a reboot.
@Suite final class LogStateTests {
  private let cluster = MemoryCluster(seed: 104)

  /// Makes a cluster of indexers, and then of plain writers, that have all run in the place 1.
  private func found(indexers: Int, plainWriters: Int = 0) throws {
    cluster.nextRun = NodeRun(id: 1, place: 1)
    for _ in 0..<indexers + plainWriters { try cluster.add() }
    cluster.connectAll()
    let (first, gate) = (cluster.members[0], FeatureGate(cluster.members[0].node))
    gate.isOpen = true
    for (number, member) in cluster.members.enumerated().dropFirst() {
      let key = try #require(member.node.localKey).bytes
      try first.node.append([gate.admit(number < indexers ? .addWriter(key) : .addPlainWriter(key))], as: .caller)
      first.driver.committed(at: cluster.now)
      try cluster.run(10_000)
    }
    try #require(first.node.base.activeIndexers.count == indexers)
  }

  /// Restarts the first node in another place, without connections.
  private func reboot() throws -> RegistryNode {
    let store = cluster.members[0].node.store
    try cluster.stop(0)
    cluster.nextRun = NodeRun(id: 2, place: 2)
    try cluster.restart(0, store)
    try cluster.isolate(0)
    return cluster.members[0].node
  }

  @Test func onlyAnActiveLogTakesWhatNobodyHasAskedFor() {
    for state in LogState.allCases {
      for hasWaited in [false, true] {
        func appends(_ origin: LogState.Origin) -> Bool { state.decision(for: origin, hasWaited: hasWaited) == .append }
        #expect(appends(.vote) == (state == .active) && appends(.housekeeping) == (state == .active))
        #expect(appends(.caller) == (state == .active || state == .unconfirmed && hasWaited))
        #expect(appends(.repair) == (state != .frozen && state != .refused))
      }
      #expect(state.decision(for: .caller, hasWaited: true) != .wait)
    }
  }

  @Test func withoutPeersCallersWaitForSecondsAndAllElseForEver() throws {
    try found(indexers: 3)
    let node = try reboot()
    let service = RegistryService(node, rights: RegistryRights(unnamedWriters: .all))
    // The limit for the store's lock is shorter than this wait, and must not end it.
    let calls = RequestScheduler(cluster.members[0].driver, service, writeMilliseconds: 1_000) { [cluster] in
      cluster.now
    }
    let entry = Entry(name: "a", driveKey: node.base.key, type: "text")
    var answer: (isStored: Bool, time: UInt64)?
    let (start, call) = (cluster.now, RegistryService.Call(right: .write, method: "put-entry", value: entry.encoded()))
    calls.answer([
      calls.request(call) { [cluster] in
        answer = ((try? $0.get()) != nil, cluster.now - start)
      } resubmit: {
      }
    ])
    _ = try cluster.run(until: {
      calls.expire()
      return answer != nil
    })
    #expect(answer?.isStored == true && 5_000...5_500 ~= answer?.time ?? 0)

    let length = node.base.local?.length
    try cluster.run(120_000)
    #expect(node.logState == .unconfirmed && node.base.local?.length == length)
    #expect(throws: AppendRefusal.self) { try node.appendVote(as: .housekeeping) }
    #expect(try cluster.members[0].driver.status(at: cluster.now).waits.contains { $0.reason == "unconfirmed" })
  }

  @Test func theBaseOfARefusedCloneAppendsNothingThroughAnyDoor() throws {
    try found(indexers: 3)
    // This node has no driver, like that of a command.
    let node = try RegistryNode(cluster.members[0].node.store)
    node.logGate.isRefusedClone = true
    let (base, length) = (node.base, node.base.local?.length)
    let value = RegistryOperation.putEntry(Entry(name: "a", driveKey: base.key, type: "text")).encoded()
    #expect(throws: AppendRefusal.self) { try base.append(value) }
    #expect(throws: AppendRefusal.self) { try base.appendAck() }
    try base.enqueue(value)
    #expect(throws: AppendRefusal.self) { try base.advance() }
    try base.recompute()
    #expect(base.local?.length == length)
    try base.refresh()
    #expect(try node.entryCount() == 0)
  }

  @Test func aBaseKeepsItsGateWithoutItsNode() throws {
    try found(indexers: 3)
    let store = cluster.members[0].node.store
    func base(in place: UInt64) throws -> Autobase {
      let node = try RegistryNode(store)
      node.run = NodeRun(id: 2, place: place)
      return node.base
    }
    try base(in: 1).appendAck()
    let moved = try base(in: 2)
    #expect(throws: AppendRefusal.self) { try moved.appendAck() }
    // No node runs on this store, so a caller has nobody to wait for.
    try moved.append(RegistryOperation.putEntry(Entry(name: "a", driveKey: moved.key, type: "text")).encoded())
  }

  @Test func aRecordOfThePlaceThatCannotBeReadHoldsBackVotes() throws {
    try found(indexers: 3)
    let node = try RegistryNode(cluster.members[0].node.store)
    node.run = NodeRun(id: 2, place: 1)
    try node.store.write {
      try node.store.namespace(RegistryNode.namespace).get(key: node.base.key).setUserData("hypertools/last-run", [1])
    }
    #expect(node.logState == .unconfirmed)
  }

  @Test func allIndexersConfirmAtOnceAndOneAfterAGracePeriod() throws {
    try found(indexers: 3)
    let node = try reboot()
    cluster.connect(0, 1)
    try cluster.run(9_000)
    #expect(node.logState == .unconfirmed)
    try cluster.run(2_000)
    #expect(node.logState == .active)

    cluster.nextRun = NodeRun(id: 3, place: 3)
    try cluster.stop(0)
    try cluster.restart(0, node.store)
    #expect(cluster.members[0].node.logState == .unconfirmed)
    try cluster.run(500)
    #expect(cluster.members[0].node.logState == .active)
  }

  @Test func aSoleMemberNeverWaits() throws {
    try found(indexers: 1)
    let node = try reboot()
    #expect(node.logState == .active && !node.holdsCallers)
  }

  @Test func anOnlyIndexerWaitsForItsWritersOnlyAsLongAsCallersDo() throws {
    try found(indexers: 1, plainWriters: 1)
    let node = try reboot()
    #expect(node.holdsCallers)
    try cluster.run(5_500)
    #expect(node.logState == .active)
  }
}
