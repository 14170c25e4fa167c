import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Replication
import ReplicationToolKit
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

/// Fetches blocks from peers into the store. What is stored already is not asked for again, so a download that was cut
/// continues where it stopped.
final class DrivePeers {
  private let store: Corestore
  private let storeDirectory: String
  private let dht: DHTOptions
  private let keyPair: KeyPair
  private let timeoutMilliseconds: Int64
  private let named: [ServerArgument]
  /// The peers for the next part of the download.
  private var dials: Dials
  /// Why no peer is left to ask.
  private var failure: ToolError?
  /// See ``ReplicationJob/obstacle``.
  var obstacle: () -> (any Error)? = { nil }

  init(_ options: PeerOptions, _ store: Corestore, in storeDirectory: String) throws {
    (named, dht) = (options.peers, options.dht)
    dials = Dials(named: named.map(\.peer))
    keyPair = try store.keyPair(named: "replicate")
    self.store = store
    self.storeDirectory = storeDirectory
    timeoutMilliseconds = try Settings.timeoutMilliseconds(options.timeout)
  }

  /// Adds the peers that announce a drive in the DHT.
  func search(for key: Fixed32, _ text: String) throws {
    let loop = try TransportLoop.forTool()
    defer { waiting { await loop.shutdown() } }
    do throws(ToolError) {
      // A server on this store has nothing that the store lacks.
      let known = Set(named.map(\.key) + [keyPair.publicKey])
      let found = try loop.announcers(
        of: key, in: dht, timeoutMilliseconds: UInt64(clamping: timeoutMilliseconds), persists: named.isEmpty
      ).filter { !known.contains($0.key) }
      dials = Dials(named: named.map(\.peer), found: found.map(\.peer), searched: [key])
      guard named.isEmpty, found.isEmpty else { return }
      failure = ToolError(
        .temporary, "no peer announces the drive \(text) in the DHT",
        hint: "`hc-drive serve --dht NODES` announces drives; --peer KEY@ADDRESS names a peer")
    } catch {
      if named.isEmpty { failure = error } else { Messages.warning(error.message) }
    }
  }

  static let continuation = "what was fetched is kept: free some space, and run the same command again"

  /// Fetches blocks of a log, and its newest head.
  ///
  /// - Parameters:
  ///   - text: names the log in messages.
  ///   - byteCount: the size of the blocks, if it is known.
  ///   - acceptsGaps: whether it is enough to have the head, and those blocks that the peers have.
  /// - Throws: ``ToolError`` when the peers do not have all of it.
  func fetch(
    _ log: Hypercore, _ policy: DownloadPolicy, _ text: String, byteCount: UInt64? = nil, acceptsGaps: Bool = false
  ) throws {
    if let failure { throw failure }
    let goal = ReplicationGoal(log, text: text, isExplicit: true, policy: policy)
    let job = ReplicationJob(
      store: store, goals: [goal], isWhole: false, policy: policy, isLive: false,
      timeoutMilliseconds: UInt64(clamping: timeoutMilliseconds), now: TransportLoop.now, byteCount: byteCount)
    job.isDownload = true
    (job.dials, job.obstacle) = (dials, obstacle)
    try run(job)
    do { try job.throwFailure(ReplicationSummary(job), isLive: false) } catch let error as ToolError {
      // The peers only see that this side asks for nothing more.
      if let shortage = DiskSpace.shortage(storeDirectory) {
        throw ToolError(
          .localIO, "the disk of \(storeDirectory) is full: \(shortage)", hint: Self.continuation)
      }
      // The next part would wait for the same peers again.
      if !job.dials.hasConnection { failure = error }
      let head = ReplicationGoal(log, text: text, isExplicit: true, policy: .head)
      guard acceptsGaps, case .done? = job.end, try head.shortfall(job.remote(head)) == nil else { throw error }
    }
  }

  private func run(_ job: ReplicationJob) throws {
    let termination = try Signals.catchTermination()
    defer { Signals.release() }
    do {
      try NetworkReplication(
        job: job, keyPair: keyPair, listen: [], connect: [], dht: dht, allowed: [], isLive: false,
        timeoutMilliseconds: timeoutMilliseconds, storeDirectory: storeDirectory
      ) { _ in }.run(termination: termination) {}
    } catch let error as ToolError {
      failure = error
      throw error
    }
    if let signal = Signals.termination { throw ExitCode(128 + signal) }
    dials = job.dials.continued
  }
}
