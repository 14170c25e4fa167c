import Autobase
package import Conflicts
import Corestore
import Glibc
import JSON
import Registry
import RegistryClient
import RegistryNode
import Transport

/// The running node of a store, as a tool uses it to repair conflicts.
package struct RepairNode {
  /// A plan for this state could undo signed work that the node has not seen.
  package struct Stale: Error { package let obstacle: FreshRead.Obstacle }

  /// How many requests are on their way at once. They share their round trips to the majority.
  private static let windowSize = 256

  private let store: Corestore
  private let directory: String
  private let timeoutMilliseconds: UInt64

  package init(directory: String, timeoutMilliseconds: UInt64) throws {
    store = try Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true))
    (self.directory, self.timeoutMilliseconds) = (directory, timeoutMilliseconds)
  }

  /// The signed order, once it has all that a majority has signed, and the node's own writes.
  ///
  /// - Throws: ``Stale``.
  package func freshOrder() throws -> StoredSignedOrder {
    guard NodeLock.holder(directory: directory) != nil else { throw Stale(obstacle: .nodeStopped) }
    let live = LiveStatus.ask(directory: directory, timeoutMilliseconds: 5_000).status
    // JavaScript indexers confirm no reads, but they sign, and so decide whether each repair holds.
    if let obstacle = try FreshRead.perform(on: store, directory: directory, live: live, isForced: false),
      obstacle != .unsupported
    {
      throw Stale(obstacle: obstacle)
    }
    let client = try NodeClient(of: store, directory: directory, timeoutMilliseconds: timeoutMilliseconds)
    defer { client.connections.close() }
    client.awaitSignatures(within: timeoutMilliseconds)
    return try StoredSignedOrder(store, store.read { try StoredSignedOrder.Extent(RegistryNode(store).base) })
  }

  /// Waits while the node fetches history that it has skipped, as it does after a long absence.
  package func plan(_ choice: ConflictChoice, dismisses: Bool) throws -> RepairPlan {
    let end = TransportLoop.now + timeoutMilliseconds
    while true {
      let order = try freshOrder()
      var index = ConflictIndex.read(in: directory)
      index.releases = try store.read { try MemberReleases(RegistryNode(store)) }
      let plan = try index.plan(in: order, choice, dismisses: dismisses)
      if plan.isComplete || TransportLoop.now >= end { return plan }
      usleep(1_000_000)
    }
  }

  /// Sends the requests, and waits until their outcomes are signed. A failure other than a refusal ends the run.
  package func carryOut(_ plan: RepairPlan) throws -> RepairResult {
    let client = try NodeClient(of: store, directory: directory, timeoutMilliseconds: timeoutMilliseconds)
    defer { client.connections.close() }
    var result = RepairResult(plan, isDryRun: false)
    func reply(to number: Int, _ wait: () throws -> [UInt8]) throws -> [UInt8]? {
      do { return try wait() } catch let refusal as NodeClient.Refusal where refusal.code?.refusesOneRepair == true {
        result.note(refusal: refusal.reason, of: number)
        return nil
      }
    }
    let write = CallOptions(.settled).method(DatabaseMethod.write.name)
    for start in stride(from: 0, to: plan.requests.count, by: Self.windowSize) {
      let numbers = start..<min(start + Self.windowSize, plan.requests.count)
      let writes = numbers.map { ($0, client.begin(write, plan.requests[$0].request.utf8())) }
      let outcomes = try writes.compactMap { number, wait in
        try reply(to: number, wait).map { ticket in (number, client.begin(DatabaseMethod.outcome.name, ticket)) }
      }
      for (number, wait) in outcomes { _ = try reply(to: number, wait) }
    }
    return result
  }
}
