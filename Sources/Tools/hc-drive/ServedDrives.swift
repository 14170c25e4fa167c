import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Replication
import ReplicationToolKit
import ToolKit

/// The logs that `serve` lets peers read. Once the server runs, only its ``ReplicationJob`` uses this object.
final class ServedDrives {
  private let store: Corestore
  /// Whether every drive of the store is served, including those that come later.
  private let isWhole: Bool
  /// The discovery keys of the logs that the job has.
  private var served: Set<Fixed32> = []
  /// Those of the contents of drives that a reader has asked for before the job had them.
  private var early: Set<Fixed32> = []
  private var unreadable: Set<Fixed32> = []
  private let refusals = PeerWarnings(of: "requests for other drives")

  init(in store: Corestore, isWhole: Bool) {
    self.store = store
    self.isWhole = isWhole
  }

  /// Serves a drive from now on.
  func add(_ key: Fixed32, _ text: String) throws -> [ReplicationGoal] {
    let drive = try Drive(key: key, in: store)
    // A list with gaps does not tell which files are needed.
    do { try drive.warnOfLostFiles(of: store) } catch is LogError {}
    var list = ReplicationGoal(drive.log, text: text, isExplicit: true, policy: .none)
    list.isAnnounced = true
    let contents = ReplicationGoal(
      try drive.contents(), text: "the contents of \(text)", isExplicit: true, policy: .none)
    served.formUnion([list.log.discoveryKey, contents.log.discoveryKey])
    return [list, contents]
  }

  /// Adds the drives that the store has gained. One that cannot be read is told once, and does not keep back the others.
  func addNew() throws -> [ReplicationGoal] {
    guard isWhole else { return [] }
    let new = try store.list().filter { !served.contains($0) }.compactMap { drive($0)?.list }
    guard !new.isEmpty else { return [] }
    let names = Dictionary(((try? store.drives()) ?? []).map { ($0.log.key, $0.name) }) { first, _ in first }
    return new.flatMap { key in
      let text = names[key].flatMap(\.self) ?? KeyIdentifier.encode(key)
      do { return try add(key, text) } catch {
        if unreadable.insert(key).inserted {
          Messages.warning(
            "not serving the drive \(text), because it cannot be read: \(ReplicationJob.toolError(error).message)")
        }
        return []
      }
    }
  }

  /// Whether a peer may open a log that the job does not have. A reader can be faster than the news of a drive.
  func admits(_ stream: ReplicationStream, to log: Fixed32) -> Bool {
    if early.contains(log) { return true }
    let drive = drive(log)
    if isWhole, let drive {
      early.insert(discoveryKey(of: drive.contents))
      return true
    }
    // A server that this one has dialled only offers what it has.
    if stream.role == .responder, let peer = stream.remotePublicKey {
      let reason =
        drive.map { "it asked for the drive \(KeyIdentifier.encode($0.list)), which is not served here" }
        ?? "it asked for a drive that is not served here"
      refusals.warn("refused the peer \(KeyIdentifier.encode(peer)): \(reason)")
    }
    return false
  }

  /// The keys of the drive whose list of files has this discovery key, if the store has one.
  private func drive(_ discoveryKey: Fixed32) -> (list: Fixed32, contents: Fixed32)? {
    guard let log = try? store.log(discoveryKey: discoveryKey) else { return nil }
    defer { log.close() }
    return (try? Drive.contentKey(of: log, in: store)).map { (log.key, $0) }
  }
}
