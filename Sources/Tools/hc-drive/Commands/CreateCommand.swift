import ArgumentParser
import Corestore
import Hyperdrive
import JSON
import StoreToolKit
import ToolKit

struct CreateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a writable drive, and print its key.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Option(
    name: .customLong("encryption-key"),
    help: ArgumentHelp("Encrypt the drive with the key in this file.", valueName: "file"), completion: .file())
  var encryptionKey: EncryptionKeyArgument?

  @Flag(
    name: .customLong("if-missing"), help: "If a drive with this name already exists, print its key instead of failing."
  )
  var ifMissing = false

  @Argument(help: "The name of the drive in this store.")
  var name: DriveReference

  func run() throws {
    guard case .name(let text) = name.target else {
      throw ToolError(
        .usage, "\(name.text) is not a valid name for a new drive",
        hint: "choose a plain name that does not look like a key, a link or model:NAME")
    }
    let store = try location.open(create: true)
    let folder = DriveReference.folder(text, in: store)
    let exists = try folder.has(name: "db")
    guard !exists || ifMissing else {
      throw ToolError(
        .refused, "a drive named \(text) already exists",
        hint: "\(here: "hc-drive info \(SafeText.word(text))") shows that drive")
    }
    let drive = try Drive(in: folder, encryptionKey: encryptionKey?.key())
    // The contents have a name, too, for people who look at the logs.
    if !exists { try folder.setAlias("blobs", for: drive.contents()) }
    let output = Output.standard()
    if options.json {
      try output.line(["name": .string(text), "key": .string(options.text(drive.key))])
    } else {
      try output.line(options.text(drive.key))
    }
    try output.flush()
  }
}
