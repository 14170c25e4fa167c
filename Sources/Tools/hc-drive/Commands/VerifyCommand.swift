import ArgumentParser
import Hypercore
import Hyperdrive
import Models
import ToolKit
import TransportToolKit
import ViewToolKit

struct VerifyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "verify",
    abstract: "Check a stored drive for damage, or compare a folder with a version of a model.")

  @OptionGroup var version: VersionOptions
  @OptionGroup var options: OutputOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var proof: ProofOptions
  @OptionGroup var choice: FileChoice
  @OptionGroup var drive: DriveOptions

  @Argument(help: "The folder to compare with model:NAME[@VERSION].", completion: .directory)
  var folder: String?

  func validate() throws {
    guard folder == nil else {
      if version.version != nil {
        throw ValidationError("--at cannot select a version of a model; write model:NAME@VERSION instead")
      }
      return
    }
    if options.json || !(peers.peers + peers.servers).isEmpty || peers.view != nil
      || !(choice.excluded + choice.included).isEmpty
    {
      throw ValidationError(
        "--json, --peer, --server, --view, --exclude and --include can be used only when comparing a folder")
    }
    if peers.registry.base != nil || proof.source != nil || proof.target != nil {
      throw ValidationError("--base, --proof and --save-proof can be used only when comparing a folder")
    }
  }

  private func compare(_ folder: String) throws {
    guard case .model(let text) = drive.drive.target else {
      throw ToolError(
        .usage, "a folder can be compared only with a version of a model; write model:NAME",
        hint: "\(here: "hc-drive get --dry-run --delete DRIVE -o FOLDER") shows how a folder differs from any drive")
    }
    let model = try ModelLookup(text: text, location: drive.location, peers: peers.completed(for: drive.drive)).find(
      proof)
    guard let pinned = model.pinned else {
      throw ToolError(
        .negative,
        "cannot check the files of \(model.name): the model has no published version, and "
          + "only a version has signed hashes to compare the files with",
        hint: QuotedCommand.aimingAll(in: SignedRegistry.pinning(model.name), at: .here))
    }
    try FolderCheck(pinned: pinned, folder: folder, choice: choice).run(options)
  }

  func run() throws {
    if let folder { return try compare(folder) }
    let open = try OpenDrive(reading: drive, at: version.version)
    for (name, log) in [("list of files", open.drive.log), ("contents", try open.drive.contents())] {
      let audit = try log.audit()
      guard audit.isSound else {
        try? open.warnOfLostFiles()
        throw ToolError(
          .integrity, "some blocks of the drive's \(name) are damaged",
          hint: "\(here: "hc-log verify") lists the damaged blocks; peers can send them again"
        )
      }
    }
    var (files, count, missing) = (try open.drive.files(), 0, 0)
    while let file = try files.next() {
      count += 1
      guard let content = try file.content else { continue }
      guard try content.isStored() else {
        missing += 1
        continue
      }
      var reader = try content.reader()
      do { while try reader.next() != nil {} } catch is LogError { missing += 1 }
    }
    try open.version?.check(open.drive.files().collect(), of: open)
    try open.warnOfLostFiles()
    let output = Output.standard()
    try output.line(
      "\(counted(count, "file")) checked"
        + (missing == 0 ? ", all valid" : ", \(missing) of them incomplete in this store"))
    try output.flush()
    if missing > 0 { throw NegativeAnswer() }
  }
}
