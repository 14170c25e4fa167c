import ByteCoding
import Corestore
package import Registry
import RegistryClient
import RegistryNode
import Transport

/// Asks the node for the times that the view does not have. Each `length` is that of the signed view which the caller has read.
extension RegistryAccess {
  /// For how many milliseconds, at least, no branch or tag has left each version.
  ///
  /// - Returns: nil if no node runs.
  package func ages(of ids: [VersionID], at length: UInt64) throws -> [UInt64]? {
    if case .store(let member, _) = place, !member.isRunning { return nil }
    let end = try TransportLoop.now + client().timeoutMilliseconds
    while true {
      let start = TransportLoop.now
      do { return try ages(ids.map(\.bytes), length) } catch let refusal as NodeClient.Refusal {
        guard refusal.allowsRetry(until: end) else { throw refusal }
      }
      NodeClient.pause(since: start)
    }
  }

  /// When each item will expire. Its own expiry is wrong if it was signed late, or made with a wrong clock.
  package func expiries(of items: [TrashItem], at length: UInt64) -> [UInt64] {
    guard let ages = try? ages(items.map { Array($0.place.utf8) }, length) else { return items.map(\.expiry) }
    return zip(items, ages).map { item, age in
      let end = SystemClock.milliseconds() + item.lifetime - min(item.lifetime, age)
      return max(end, item.expiry) - min(end, item.expiry) > 60_000 ? end : item.expiry
    }
  }

  private func ages(_ keys: [[UInt8]], _ length: UInt64) throws -> [UInt64] {
    guard !keys.isEmpty else { return [] }
    let request = Writer.bytes { writer in
      writer.uint(length)
      writer.uint(UInt64(keys.count))
      for key in keys { writer.buffer(key) }
      writer.uint(1_000)
    }
    let reply = try client().call(NodeMethod.ages.rawValue, request)
    var reader = Reader(reply.span.bytes)
    var ages: [UInt64] = []
    for _ in keys { ages.append(try reader.uint()) }
    return ages
  }
}
