import ArgumentParser
import ByteCoding
import StoreToolKit
import ToolKit

/// The key of an encrypted base. It comes from a file, since other users of the machine can see arguments.
struct EncryptionOptions: ParsableArguments {
  @Option(
    name: .customLong("encryption-key"),
    help: ArgumentHelp("The file with the base's encryption key: 64 hex digits, or 32 bytes.", valueName: "file"),
    completion: .file())
  var file: EncryptionKeyArgument?

  func key() throws(ToolError) -> Fixed32? { try file?.key() }
}
