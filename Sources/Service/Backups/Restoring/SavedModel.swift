import ByteCoding
import Corestore
import Hypercore
import HypercoreArchive
import HypercoreCrypto
import Hyperdrive
import Models
import Registry
import RegistryNode

/// A model, or one of its versions, as a snapshot has it.
struct SavedModel {
  typealias Version = (id: VersionID, bytes: [UInt8], version: ModelVersion)

  let name: String
  let entry: Entry?
  let isMirror: Bool
  let refs: [VersionTable.Ref]
  /// The version of `main` comes first, since the first one makes the entry.
  let versions: [Version]
  let snapshot: StoredSnapshot
  private let store: Corestore

  /// Nil if the snapshot has no such version.
  ///
  /// - Parameter text: `NAME` or `NAME@REVISION`.
  init?(_ text: String, in store: Corestore, of snapshot: StoredSnapshot) throws {
    let node = try RegistryNode(store)
    let table = VersionTable(node.records.bee)
    let end = try table.has(text) ? nil : text.lastIndex(of: "@")
    let name = String(text[..<(end ?? text.endIndex)])
    let revision = end.map { String(text[$0...].dropFirst()) }
    // The trash has the notes of each deletion under another name. A snapshot need not have their files.
    var (place, deletion) = (name, TrashItem?.none)
    var found = try Self.versions(at: place, revision, in: table)
    for item in try table.trash(of: name) where found.isEmpty && (revision != nil || item.isWholeModel) {
      (place, deletion, found) = (item.place, item, try Self.versions(at: item.place, revision, in: table))
      if try !found.allSatisfy({ try $0.version.isStored(in: store) }) { found = [] }
    }
    guard !found.isEmpty else { return nil }
    let ids = found.map(\.id)
    refs = try table.refs(of: place).filter { ids.contains($0.id) && !ModelRestoration.isTemporary($0) }
    (self.name, self.snapshot, self.store, versions) = (name, snapshot, store, found)
    entry = try deletion?.isWholeModel == true ? deletion.flatMap(Self.entry) : node.view.get(name)
    isMirror = try table.isMirror(place) || deletion?.isWholeModel == false && table.isMirror(name)
  }

  private static func entry(of deletion: TrashItem) throws -> Entry? {
    try Entry(RecordCollection.entries.record(decoding: deletion.entry))
  }

  private static func versions(at name: String, _ revision: String?, in table: VersionTable) throws -> [Version] {
    var ids = try table.standings(of: name).filter(\.standing.isFinished).map(\.id)
    if let revision {
      ids =
        try table.ref(name, revision).map { [$0.id] }
        ?? ids.filter { revision.count >= 7 && "\($0)".hasPrefix(revision) }
    }
    let main = try table.ref(name, ModelOperation.main)?.id
    return try (ids.filter { $0 == main } + ids.filter { $0 != main }).map {
      ($0, try table.bytes(ofVersion: $0, name) ?? [], try table.requireVersion(name, $0))
    }
  }

  func requireFiles(of saved: Version) throws {
    guard try !saved.version.isStored(in: store) else { return }
    throw BackupFailure(
      .integrity, "snapshot \(snapshot.number) lacks files of \(name)@\(saved.id.short)",
      hint: "choose another snapshot, or choose another version with --model NAME@REVISION")
  }

  /// Copies the files of a version into a node's store. The caller has the `LogLock` of its contents.
  func copyFiles(of version: ModelVersion, to target: Corestore) throws {
    let conflict = BackupFailure(
      .integrity,
      "the history of the drive \(KeyIdentifier.encode(version.drive)) in this "
        + "store conflicts with its history in the snapshot",
      hint: "restore the snapshot into a new store, download the files from that store, and publish them again")
    guard try LogCopy(version.drive, from: store, to: target)?.copyBlocks(0..<version.list.length) == true else {
      throw conflict
    }
    guard let logs = try LogCopy(version.contents.key, from: store, to: target) else { return }
    for file in try Drive(key: version.drive, in: store).checkout(version.list.length).files().collect() {
      guard let content = try file.content else { continue }
      guard let place = try content.ownFile(in: store), let hash = try content.knownHash(in: store) else {
        guard try content.blocks().allSatisfy(logs.copyBlocks) else { throw conflict }
        continue
      }
      guard try logs.copyHashes(content.blob.blocks) else { throw conflict }
      if try Content(content.blob, in: logs.target).ownFile(in: target) != nil { continue }
      let (folder, large) = (try target.fileFolder(), LargeFile(hash: hash, size: content.blob.byteLength))
      // The node deletes a part of this name if the command is killed.
      let part = FileFolder.partPrefix(logs.target) + "restored"
      guard Room.spare(folder.store) ?? .max >= large.size else { throw StoreError.diskFull(path: folder.store) }
      try folder.make()
      try FileFolder.remove(folder.path(part))
      defer { try? FileFolder.remove(folder.path(part)) }
      guard try large.copy(from: snapshot.repository, to: folder.path(part)) else {
        throw BackupFailure(.integrity, snapshot.repository.loss(of: large))
      }
      try folder.syncPart(part)
      try target.write {
        try folder.admit(part, as: hash)
        let own = folder.file(hash, byteCount: large.size, blockByteCount: place.blockByteCount)
        try logs.target.leave(FiledBlocks(content.blob.blocks, in: own))
        try folder.sync()
      }
    }
  }
}
