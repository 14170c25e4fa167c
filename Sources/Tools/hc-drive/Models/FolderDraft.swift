import Autobase
import Corestore
import Hypercore
import Hyperdrive
import Models
import Registry
import RegistryClient
import RegistryNode
import StoreToolKit
import ToolKit

/// The store's drive for a model and a branch, with the files of a folder, until they are published.
struct FolderDraft {
  let open: OpenDrive
  private let published: PublishedDrive
  /// Whether the store is that of a node of the registry. Any other sends large files from where they are, and keeps none.
  private let isMember: Bool

  init(
    _ folder: String, _ exclusions: Exclusions, _ leftOut: LeftOutFiles?, followsLinks: Bool, of name: String,
    branch: String,
    _ location: StoreLocation,
    _ access: RegistryAccess, check: (FolderSource) throws -> Void = { _ in }
  ) throws {
    if case .remote(let client, _, _) = access.place {
      isMember = try StoreMember(location).map { try $0.node.base.key == client.status().baseKey } ?? false
    } else {
      isMember = true
    }
    let (store, directory) = (try location.open(create: true), try location.resolve().path)
    published = try PublishedDrive(of: name, branch: branch, in: store, onWait: Waiting.forDrive)
    let turn = try StoreLock(writing: directory, onWait: Waiting.forStore)
    defer { withExtendedLifetime(turn) {} }
    open = OpenDrive(published.drive, in: store, text: name)
    let source = try FolderSource(folder, exclusions, leftOut, StampTable(open.drive), followsLinks: followsLinks)
    try check(source)
    try Publication.checkSize(ofPaths: source.files.keys.map { $0.bytes.count - 1 })
    var mirror = FolderImport(source: source, open: open, contents: try open.contentStore(), inPlace: !isMember)
    mirror.notesHashes = true
    if isMember {
      mirror.spaceHint = {
        StoreSpace.advice(trash: access.trashByteCount()).map { QuotedCommand.aimingAll(in: $0, at: .here) }
      }
    }
    _ = try mirror.run(deletes: true)
    try mirror.finish()
    if let first = source.vanished.min() {
      throw ToolError(
        .temporary, "nothing was published, because \(folder)\(first) vanished while the folder was being read",
        hint: "run the command again")
    }
  }

  /// Call it when the nodes have the files. Hashes are enough to know a large one again.
  func finish() throws {
    defer { withExtendedLifetime(published) {} }
    guard !isMember, case let log = try open.drive.contents() else { return }
    try open.store.free(open.drive.unusedBlocks() + log.filedBlocks().map(\.blocks), of: log)
  }
}
