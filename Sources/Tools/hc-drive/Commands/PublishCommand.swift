import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Models
import Registry
import RegistryClient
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
    let publisher = try version.publisher(of: name, access)
    let (isMember, former) = (try isMember(access), try formerDrive(access.read()))
    let (open, published) = try importFolder(inPlace: !isMember)
    defer { withExtendedLifetime(published) {} }
    let result = try publisher.run(open, source: ModelVersion.published, registry.location, access)
    if let former { Messages.note("the entry no longer names the drive \(KeyIdentifier.encode(former))") }
    try version.report(result, of: name, options)
    guard !isMember else { return }
    // The nodes have it now. Hashes are enough to know a large file again.
    let log = try open.drive.contents()
    try open.store.free(open.drive.unusedBlocks() + log.filedBlocks().map(\.blocks), of: log)
  }

  /// Whether the store is that of a node of this registry, which then keeps what is published from it.
  private func isMember(_ access: RegistryAccess) throws -> Bool {
    guard case .remote(let client, _, _) = access.place else { return true }
    return try StoreMember(registry.location).map { try $0.node.base.key == client.status().baseKey } ?? false
  }

  /// The drive of an entry without versions, which the first one replaces.
  private func formerDrive(_ registry: SignedRegistry) throws -> Fixed32? {
    try version.branch == ModelOperation.main && registry.notes.ref(name, version.branch) == nil
      && !registry.notes.has(name)
      ? registry.entries.get(name)?.driveKey : nil
  }

  /// - Parameter inPlace: whether large files are sent from where they are.
  private func importFolder(inPlace: Bool) throws -> (OpenDrive, PublishedDrive) {
    let (store, directory) = (try registry.location.open(create: true), try registry.location.resolve().path)
    let published = try PublishedDrive(of: name, branch: version.branch, in: store, onWait: Waiting.forDrive)
    let turn = try StoreLock(writing: directory, onWait: Waiting.forStore)
    defer { withExtendedLifetime(turn) {} }
    let open = OpenDrive(published.drive, in: store, text: name)
    let exclusions = Exclusions(choice, in: folder)
    let source = try FolderSource(folder, exclusions, StampTable(open.drive), followsLinks: followsLinks)
    exclusions.tell("leaving out")
    try check(source)
    var mirror = FolderImport(source: source, open: open, contents: try open.contentStore(), inPlace: inPlace)
    mirror.notesHashes = true
    _ = try mirror.run(deletes: true)
    try mirror.finish()
    if let first = source.vanished.min() {
      throw ToolError(.temporary, "\(folder)\(first) vanished meanwhile, so nothing is published", hint: "run it again")
    }
    return (open, published)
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
}
