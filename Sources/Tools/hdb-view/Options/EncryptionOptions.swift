import ArgumentParser
import Autobase
import Hypercore
import Registry
import StoreToolKit
import ToolKit
import TransportToolKit

/// The encryption of a view in an encrypted base: `--encryption-key`, `--base`, `--view-name`.
struct EncryptionOptions: ParsableArguments {
  @Option(
    name: .customLong("encryption-key"),
    help: ArgumentHelp("The file with the encryption key of the base that the view belongs to.", valueName: "file"),
    completion: .file())
  var file: EncryptionKeyArgument?

  @OptionGroup var registry: BaseOptions

  @Option(
    name: .customLong("view-name"),
    help: ArgumentHelp(
      "With --base: the name that the application gave the view. Needed "
        + "only if the name is not detected automatically.",
      valueName: "name"))
  var viewName: String?

  func validate() throws {
    if file != nil, registry.base == nil {
      throw ValidationError("--encryption-key also requires the base key, given with --base")
    }
  }

  /// The encryption of a view with this manifest; nil without these options.
  func cipher(_ manifest: Manifest?) throws -> (any BlockEncryption)? {
    guard let file, let base = registry.base else { return nil }
    guard let manifest else {
      throw ToolError(
        .temporary, "cannot decrypt the view, because its manifest (the list of its signers) is not stored here",
        hint: "pass --peer to fetch the manifest from a node")
    }
    let key = try file.key()
    let name = viewName ?? ViewIdentity(baseKey: base.key, encryptionKey: key).name(of: manifest) ?? RegistryView.name
    return BaseEncryption(encryptionKey: key, baseKey: base.key).view(name, manifest)
  }
}
