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
import TransportToolKit

struct PublishCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "publish",
    abstract: "Publish a folder as a model's next version, and copy it to a majority of the nodes.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions
  @OptionGroup var version: PublicationOptions

  @Flag(
    name: [.customShort("L"), .customLong("dereference")],
    help: "Follow symbolic links, and publish the files that they point to.")
  var followsLinks = false

  @OptionGroup var choice: FileChoice

  @Argument(help: "The folder to publish.", completion: .directory)
  var folder: String

  @Argument(help: "The name of the model, which is created if it is missing.")
  var name: String

  func run() throws {
    try FolderSource.check(folder, hint: "give the folder first, then the name of the model")
    let access = try registry.open(to: .write)
    let before = try access.readToChange()
    let publisher = try version.publisher(of: name, access, seen: before)
    let former = try formerDrive(before)
    if try !before.has(name), let twin = try before.notes.name(like: name) {
      Messages.warning("creating a second model beside \(twin); the two names differ only in upper and lower case")
    }
    let exclusions = Exclusions(choice, in: folder)
    let leftOut = LeftOutFiles(in: folder, exclusions, followsLinks: followsLinks)
    let draft = try FolderDraft(
      folder, exclusions, leftOut, followsLinks: followsLinks, of: name, branch: version.branch, registry.location,
      access
    ) {
      exclusions.tell("leaving out")
      leftOut.tell("leaving out", isPublishing: true)
      try warn(of: leftOut.secrets, in: before)
      try leftOut.refuseIgnored(beside: $0.files.keys)
      if !version.allowsPointers { try leftOut.refusePointers() }
      try check($0, hasSecrets: !leftOut.secrets.isEmpty)
    }
    try warnOfLargeFiles(in: draft.open.drive)
    let result = try publisher.run(draft.open, source: ModelVersion.published, registry.location, access)
    if let former {
      Messages.note(
        "publishing changed the drive in the model's entry; the previous drive was \(KeyIdentifier.encode(former))")
    }
    try version.report(result, of: name, options)
    try draft.finish()
  }

  /// The drive of an entry without versions, which the first one replaces.
  private func formerDrive(_ registry: SignedRegistry) throws -> Fixed32? {
    try version.branch == ModelOperation.main && registry.notes.ref(name, version.branch) == nil
      && !registry.notes.has(name)
      ? registry.entries.get(name)?.driveKey : nil
  }

  /// Leaving out a secret does not withdraw the copy that the branch has already.
  private func warn(of secrets: [DrivePath], in registry: SignedRegistry) throws {
    guard !secrets.isEmpty, let head = try registry.notes.ref(name, version.branch) else { return }
    let earlier = Set(try registry.version(name, head.id).files.map { "/\($0.path)" })
    let exposed = secrets.filter { earlier.contains($0.description) }
    guard !exposed.isEmpty else { return }
    Messages.warningDespiteQuiet(
      "readers can still download \(exposed.listed()) from the version \(head.id.short); "
        + "change such a secret, and remove the versions that have it with \(here: "hc-drive delete --no-trash")")
  }

  private func warnOfLargeFiles(in drive: Drive) throws {
    let large = try drive.files().collect().filter { try $0.content?.byteCount() ?? 0 > FileSize.hubDownload }
    guard !large.isEmpty else { return }
    Messages.warning("Hugging Face's Python client cannot download files above 50 GB: \(large.map(\.path).listed())")
    Messages.hint("save the weights in shards, or let readers use \(here: "hc-drive get") or curl")
  }

  private func check(_ source: FolderSource, hasSecrets: Bool) throws {
    if source.files.isEmpty, hasSecrets {
      throw ToolError(.refused, "nothing was published, because \(folder) has no files other than secrets")
    }
    guard !source.files.isEmpty else {
      throw ToolError(.refused, "\(folder) has no files to publish", hint: "check that the folder's disk is mounted")
    }
    guard let link = source.outwardLinks.min() else { return }
    throw ToolError(
      .refused, "the link \(folder)\(link) points outside the folder, so readers would not get the linked contents",
      hint: "pass --dereference to publish the files that links point to, or --exclude to skip the link")
  }
}
