import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

struct PublishCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "publish", abstract: "Make a folder the next version of a model, on a majority of the nodes.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions
  @OptionGroup var version: PublicationOptions

  @Flag(
    name: [.customShort("L"), .customLong("dereference")], help: "Publish the files that links lead to, not the links.")
  var followsLinks = false

  @OptionGroup var choice: FileChoice

  @Argument(help: "The folder.", completion: .directory)
  var folder: String

  @Argument(help: "The model: the name of its entry, which is made if there is none.")
  var name: String

  func run() throws {
    try FolderSource.check(folder, hint: "the folder comes first, then the name of the model")
    let access = try registry.open()
    let publication = try Publication(name, version, access)
    let (isMember, former) = (try access.isOfStore(), try formerDrive(access.read()))
    let (open, lock) = try importFolder(inPlace: !isMember)
    // The node must not delete contents that no signed version lists yet.
    defer { withExtendedLifetime(lock) {} }
    let result = try publication.run(open, source: ModelVersion.published, location: registry.location)
    if let former { Messages.note("the entry no longer names the drive \(KeyIdentifier.encode(former))") }
    try publication.report(result, options)
    guard !isMember else { return }
    // The nodes have it now. Hashes are enough to know a large file again.
    let log = try open.drive.contents()
    try open.store.free(open.drive.unusedBlocks() + log.filedBlocks().map(\.blocks), of: log)
  }

  /// The drive of an entry without versions, which the first one replaces.
  private func formerDrive(_ registry: SignedRegistry) throws -> Fixed32? {
    try version.branch == ModelOperation.main && registry.notes.ref(name, version.branch) == nil
      && !registry.notes.has(name)
      ? registry.entries.get(name)?.driveKey : nil
  }

  /// - Parameter inPlace: whether large files are sent from where they are.
  private func importFolder(inPlace: Bool) throws -> (OpenDrive, LogLock?) {
    let (store, directory) = (try registry.location.open(create: true), try registry.location.resolve().path)
    let turn = try StoreLock(writing: directory)
    defer { withExtendedLifetime(turn) {} }
    let open = OpenDrive(try drive(in: store), in: store, text: name)
    let log = try open.drive.contents()
    let lock = try LogLock(log.key, in: directory)
    WriteGuard(store).watch(open.drive.log)
    WriteGuard(store).watch(log)
    let exclusions = Exclusions(choice, in: folder)
    let source = try FolderSource(folder, exclusions, StampTable(open.drive), followsLinks: followsLinks)
    exclusions.tell("leaving out")
    try check(source)
    var mirror = FolderImport(source: source, open: open, contents: try ContentStore(open), inPlace: inPlace)
    mirror.notesHashes = true
    _ = try mirror.run(deletes: true)
    try mirror.finish()
    if let first = source.vanished.min() {
      throw ToolError(.temporary, "\(folder)\(first) vanished meanwhile, so nothing is published", hint: "run it again")
    }
    return (open, lock)
  }

  private func check(_ source: FolderSource) throws {
    guard !source.files.isEmpty else {
      throw ToolError(.refused, "\(folder) has no files to publish", hint: "check that its disk is mounted")
    }
    try Publication.checkSize(source.files.keys.reduce(0) { $0 + $1.bytes.count + 34 }, fileCount: source.files.count)
    guard let link = source.outwardLinks.min() else { return }
    throw ToolError(
      .refused, "the link \(folder)\(link) leads out of the folder, so readers would not get its content",
      hint: "--dereference publishes the files that links lead to; --exclude leaves it out")
  }

  /// The store's drive for this model and branch. After a restore, peers may have more of that, so a new one is made:
  /// its key comes from no name, and no earlier store can have used it.
  private func drive(in store: Corestore) throws -> Drive {
    let suffix = version.branch == ModelOperation.main ? "" : "@" + version.branch
    let folder = store.namespace("published").namespace(name + suffix)
    if try folder.has(name: "db"), case let drive = try Drive(in: folder), drive.isWritable, !drive.log.isFrozen,
      try !store.isInDoubt(about: drive.log)
    {
      return drive
    }
    let drive = try Drive(key: store.get(keyPair: .random()).key, in: store)
    try store.write {
      try KeptDrives.dedicate(drive)
      for (name, log) in [("db", drive.log), ("blobs", try drive.contents())] {
        try store.endDoubt(about: log)
        try folder.setAlias(name, for: log)
      }
    }
    return drive
  }
}
