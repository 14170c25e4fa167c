package import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import Replication

/// A reader's request that a node fetch blocks which it lacks (docs/reference/formats/models.md §4).
package struct ReadThroughRequest: Equatable, Sendable {
  package static let maximumRangeCount = 1_024

  package enum Answer: UInt8, Sendable { case notYet, ready, lacking }

  package let drive: Fixed32
  /// The content blocks to fetch; empty to ask only for the file list.
  package let blocks: [Range<UInt64>]

  package init(drive: Fixed32, blocks: [Range<UInt64>]) { (self.drive, self.blocks) = (drive, blocks) }

  /// Encodes the request with the time for which the node may wait instead of answering ``Answer/notYet``.
  package func encoded(waiting milliseconds: UInt64) -> [UInt8] { encoded() + Writer.bytes { $0.uint(milliseconds) } }
}

extension ReadThroughRequest: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.fixed32(drive)
    writer.uint(UInt64(blocks.count))
    for range in blocks { for end in [range.lowerBound, range.upperBound] { writer.uint(end) } }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    let (drive, count) = (try reader.fixed32(), try reader.count(minimumSize: 2))
    guard count <= Self.maximumRangeCount else { throw .invalid("A lease has too many ranges (\(count))") }
    var blocks: [Range<UInt64>] = []
    for _ in 0..<count {
      let (start, end) = (try reader.uint(), try reader.uint())
      blocks.append(start..<max(start, end))
    }
    self.init(drive: drive, blocks: blocks)
  }
}

/// Blocks that a node fetches for one reader and deletes afterward, so that a small disk can serve a model of any size.
final class ReadThroughLease {
  private static let byteCount: UInt64 = 16 << 20
  private static let leaseMilliseconds: UInt64 = 60_000
  /// How long peers have to answer that they have the blocks.
  private static let peerTimeoutMilliseconds: UInt64 = 2_000

  let request: ReadThroughRequest
  let drive: Drive
  /// Whether to fetch all requested blocks, however many. A reader on the node's own store keeps no copies, so it needs
  /// them all at once.
  private let isWhole: Bool
  private(set) var answer = ReadThroughRequest.Answer.notYet
  private(set) var endTime: UInt64
  private var start: UInt64?
  private var moved: (count: UInt64, time: UInt64)

  init(_ request: ReadThroughRequest, in store: Corestore, isWhole: Bool, at now: UInt64) throws {
    (self.request, self.isWhole) = (request, isWhole)
    drive = try Drive(key: request.drive, in: store)
    (endTime, moved) = (now + Self.leaseMilliseconds, (0, now))
  }

  /// When the wait for peers times out, or else when the lease expires.
  var nextDeadline: UInt64 { answer == .notYet ? moved.time + Self.peerTimeoutMilliseconds : endTime }

  func renew(at now: UInt64) { endTime = now + Self.leaseMilliseconds }

  func step(_ logs: DriveLogs, at now: UInt64) throws {
    var cores = [logs.want(drive.log, of: drive.key, blocks: DriveLogs.everything)]
    var isReady = try drive.log.length > 0 && drive.log.has(0..<drive.log.length)
    if try drive.log.has(0) {
      let log = try drive.contents()
      let core = logs.want(log, of: drive.key, blocks: [])
      cores.append(core)
      start = start ?? core.traffic.bytesDownloaded
      let isFull = !isWhole && core.traffic.bytesDownloaded >= (start ?? 0) + Self.byteCount
      if !request.blocks.isEmpty { isReady = try isFull || request.blocks.allSatisfy { try log.has($0) } }
      // The reader may delete the blocks as soon as it has the answer, and they must not be fetched again then.
      if answer != .ready, !isReady { logs.want(log, of: drive.key, blocks: request.blocks) }
    }
    let count = cores.movedByteCount
    if count != moved.count || cores.haveRequestsInFlight {
      (moved, endTime) = ((count, now), now + Self.leaseMilliseconds)
    }
    guard answer != .ready else { return }
    answer = isReady ? .ready : now < moved.time + Self.peerTimeoutMilliseconds ? .notYet : .lacking
  }
}

extension [CoreReplicator] {
  /// The bytes that these replicators have sent and received, as a measure of progress.
  var movedByteCount: UInt64 { reduce(0) { $0 + $1.traffic.bytesDownloaded + $1.traffic.bytesUploaded } }
  /// Whether any request to a peer is in flight.
  var haveRequestsInFlight: Bool { contains { $0.status.peers.contains { $0.requestsInFlight > 0 } } }
}
