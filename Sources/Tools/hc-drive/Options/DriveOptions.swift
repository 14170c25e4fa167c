import ArgumentParser
import StoreToolKit
import ToolKit

/// What all verbs need to open a drive.
struct DriveOptions: ParsableArguments {
  @OptionGroup var location: StoreLocation

  @Option(
    name: .customLong("encryption-key"),
    help: ArgumentHelp("Read and write an encrypted drive with the key in this file.", valueName: "file"),
    completion: .file())
  var encryptionKey: EncryptionKeyArgument?

  @Argument(help: "The drive: its name in the store, its key, a pear:// link, or model:NAME[@VERSION].")
  var drive: DriveReference
}

/// The version to read: `--at`.
struct VersionOptions: ParsableArguments {
  @Option(
    name: .customLong("at"), help: ArgumentHelp("Read this version instead of the newest one.", valueName: "version"))
  var version: UInt64?
}
