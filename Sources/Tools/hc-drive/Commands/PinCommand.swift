import ArgumentParser
import ByteCoding
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Models
import Registry
import RegistryClient
import ToolKit
import TransportToolKit

struct PinCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "pin", abstract: "Publish a drive as a model's next version, and copy it to a majority of the nodes.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions
  @OptionGroup var version: PublicationOptions
  @OptionGroup var state: VersionOptions

  @Option(
    name: .customLong("include"),
    help: ArgumentHelp(
      "Publish the secrets that match this pattern; repeatable.", valueName: "pattern"))
  var included: [String] = []

  @Argument(help: "The name of the model, which is created if it is missing.")
  var name: String

  @Argument(
    help: "The drive: its name in the store, its key, or a pear:// link (default: the drive in the model's entry).")
  var drive: DriveReference?

  func run() throws {
    let nodes = try registry.peers.remoteNodes(as: registry.location)
    let (access, signed) = try registry.peers.asking(nodes) { nodes in
      let access = try registry.open(to: .write, peersAreNodes: false, over: nodes)
      return (access, try access.readToChange())
    }
    let name = try signed.has(name) ? name : ModelName.plain(name)
    let publisher = try version.publisher(of: name, access)
    var key = try (signed.entries.get(name) ?? signed.unsignedEntry(name))?.driveKey
    if try key.map(signed.notes.isFixedList) == true, let main = try signed.notes.ref(name, ModelOperation.main) {
      key = try signed.version(name, main.id).drive
    }
    guard let reference = drive ?? key.flatMap({ DriveReference(argument: KeyIdentifier.encode($0)) }) else {
      throw ToolError(
        .negative,
        "cannot tell which drive to publish: no drive was given, and the "
          + "registry has no entry \(name) to take it from",
        hint: "specify the drive, too: \(here: "hc-drive pin NAME DRIVE")")
    }
    var (opening, peers) = (DriveOptions(), registry.peers)
    (opening.location, opening.encryptionKey, opening.drive) = (registry.location, nil, reference)
    if case .remote(let client, _, _) = access.place { peers.servers = client.servers.map { ServerArgument($0) } }
    let open = try OpenDrive(
      reading: opening, peers, at: state.version, isChanging: true, asksRegistry: true, over: nodes)
    try checkFork(of: open.drive, name, signed)
    if let failure = try LargeFiles(open.drive.files().collect(), of: open).fetch().failure { throw failure }
    try refuseSecrets(in: open.drive)
    let result = try publisher.run(open, source: ModelVersion.pinned, registry.location, access)
    try version.report(result, of: name, options)
  }

  /// A version is the whole state of the drive, so no file can be left out.
  private func refuseSecrets(in drive: Drive) throws {
    var choice = try FileChoice.parse([])
    choice.included = included
    let leftOut = LeftOutFiles(in: drive, Exclusions(choice, in: nil))
    let paths = try drive.files().collect().map(\.path)
    try paths.forEach(leftOut.notePointer)
    if !version.allowsPointers { try leftOut.refusePointers() }
    let secrets = try paths.filter(leftOut.isSecret)
    guard let first = secrets.min() else { return }
    throw ToolError(
      .refused,
      "nothing was published, because the drive has files that look like secrets: \(secrets.listed(atMost: 20))",
      hint: "publish the drive's folder with \(here: "hc-drive publish"), which leaves them out, or pass "
        + "--include \(first.pattern) to publish such a file")
  }

  /// Nodes keep the blocks of the earlier versions, and a log cannot have both.
  private func checkFork(of drive: Drive, _ name: String, _ registry: SignedRegistry) throws {
    guard try drive.log.fork > 0 || drive.contents().fork > 0 else { return }
    for (id, _) in try registry.notes.standings(of: name) {
      let old = try registry.version(name, id)
      guard old.drive == drive.key, try old.list.fork != drive.log.fork || old.contents.fork != drive.contents().fork
      else {
        continue
      }
      throw ToolError(
        .refused,
        "cannot publish the drive: it was truncated after it was published as \(name)@\(id.short), "
          + "and the nodes cannot keep both the old and the new history of one drive",
        hint: "download the drive's files with \(here: "hc-drive get"), and "
          + "publish the folder with \(here: "hc-drive publish")")
    }
  }
}
