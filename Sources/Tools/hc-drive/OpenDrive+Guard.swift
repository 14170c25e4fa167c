import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import Hyperdrive
import JSON
import Replication
import StoreToolKit
import ToolKit
import TransportToolKit

/// Keeps both logs of a drive from getting a second history.
extension OpenDrive {
  /// Refuses a drive that cannot be written here, or of which peers may have more.
  func admitWriting(_ options: DriveOptions) throws {
    let guardian = WriteGuard(store)
    let (text, name) = (options.drive.text, SafeText.word(options.drive.text))
    let flags = guardian.option + (options.encryptionKey == nil ? "" : " --encryption-key FILE")
    guard drive.isWritable else {
      guard try guardian.hasLostKey(of: drive.log) else { throw DriveError.notWritable }
      throw WriteGuard.lostKey(
        of: "the drive \(text)",
        copying: "`hc-drive get\(flags) \(name) -o FOLDER`, `hc-drive create\(flags) NEW`, "
          + "`hc-drive import\(flags) FOLDER NEW`")
    }
    let fetching = "hc-drive ls\(flags) --peer KEY@ADDRESS \(name)"
    try guardian.admit(drive.log, as: "the drive \(text)", fetching: fetching)
    // The list of files tells where the contents must end, so they need no confirmation of their own.
    if try store.mayLackOwnBlocks(), let version = try drive.lastVersionWithContents() {
      throw ToolError(
        .refused,
        "cannot write to the drive \(text): this store lacks the contents of the drive's newest files; a write "
          + "would conflict with the copies that peers may hold, and ruin the drive permanently",
        hints: [
          "to make the drive writable again, run `\(fetching)`, naming a peer "
            + "that has downloaded the drive's newest files",
          "if no peer has the newest files, "
            + "`hc-log truncate\(guardian.option) \(try guardian.word(for: drive.log)) \(version)` returns the "
            + "drive to the last version before those files were written",
        ])
    }
    try store.endDoubt(about: drive.contents())
    store.noteWrites(to: try drive.contents())
  }
}

extension DrivePeers {
  /// Fetches the newest list of files. For a drive that this store writes and may have lost the end of, also learns
  /// where its contents end.
  func fetchNewestList(of drive: Drive, in store: Corestore, _ text: String) throws {
    let finish = try WriteGuard(store).fetching([drive.log])
    // JavaScript peers have only those blocks of the list that they have read.
    try fetch(drive.log, .everything, text, acceptsGaps: true)
    guard try drive.isOwn && store.mayLackOwnBlocks() else { return }
    try fetch(drive.contents(), .head, "the contents of \(text)")
    try finish()
  }
}

extension PeerOptions {
  /// Whether to look in the DHT for a drive that is named like an own one, since peers may have more of it.
  func searchesLostEnd(of key: Fixed32, _ options: DriveOptions) throws -> Bool {
    guard case .name = options.drive.target, peers.isEmpty else { return false }
    let store = try options.location.openDrives()
    return try store.isInDoubt(about: store.get(key: key)) && !dht.nodes().isEmpty
  }
}

extension Corestore {
  /// Whether peers may have blocks of this store's own logs that it lacks.
  fileprivate func mayLackOwnBlocks() throws -> Bool { try isInDoubt() || hasEarlierPrimaryKey() }
}

extension Drive {
  /// The length of the list of files before its first entry that lies beyond the end of the contents; nil when there is
  /// no such entry. Earlier versions count too, since peers have their contents as well.
  fileprivate func lastVersionWithContents() throws -> UInt64? {
    let length = try contents().length
    var changes = try Hyperbee(log).sub("files").history()
    while let change = try changes.next() {
      guard let blob = change.entry.value.flatMap({ try? JSON(parsing: $0) })?["blob"],
        let start = blob["blockOffset"]?.unsigned, let count = blob["blockLength"]?.unsigned,
        count > length - min(start, length)
      else { continue }
      return try (1...change.entry.sequence).last(where: isVersion) ?? 1
    }
    return nil
  }
}
