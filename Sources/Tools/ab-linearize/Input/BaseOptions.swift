import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import Hypercore
import Registry
import ToolKit

/// The options that select a base: `--namespace`, `--base`, and the key of an encrypted base.
struct BaseOptions: ParsableArguments {
  @Option(
    name: .customLong("namespace"),
    help: ArgumentHelp("The store's namespace that holds the base; \"\" is the root.", valueName: "name"))
  var namespace = "registry"

  @Option(
    name: .customLong("base"),
    help: ArgumentHelp(
      "The key of the base; needed if the store has only copies of the base's logs.", valueName: "key"))
  var base: KeyArgument?

  @OptionGroup var encryption: EncryptionOptions

  /// The namespace of the store in which the base's logs have their names.
  func folder(of store: Corestore) throws -> Corestore { namespace.isEmpty ? store : store.namespace(namespace) }

  /// Whether a node keeps the base in this store, with its members and views. If not, the store may still hold its
  /// logs.
  func isKept(in store: Corestore) throws -> Bool {
    let folder = try folder(of: store)
    guard try folder.has(name: "local") else { return false }
    guard let key = base?.key else { return true }
    let local = try folder.get(name: "local", isReadOnly: true)
    return try local.userData(UserDataKey.referrer).flatMap { Fixed32($0) } ?? local.key == key
  }

  func open(_ store: Corestore) throws -> Autobase {
    let folder = try folder(of: store)
    guard try base != nil || folder.has(name: "local") else {
      let creation =
        namespace == "registry"
        ? "\(here: "registry-admin init")"
        : "\(here: "ab-linearize follow --namespace \(SafeText.word(namespace)) --init --once")"
      throw ToolError(
        .negative, "the store holds no base" + (namespace.isEmpty ? "" : " in the namespace \(namespace)"),
        hint: "\(creation) creates a base; to select an existing base, use --namespace or --base")
    }
    return try Autobase(folder, application(folder), key: base?.key, encryptionKey: encryption.key())
  }

  /// An application with the views that the store lists for the base, or else with those of a registry.
  private func application(_ folder: Corestore) throws -> any Application {
    guard try namespace != "registry" && folder.has(name: "local") else { return RegistryApplication() }
    let local = try folder.get(name: "local", isReadOnly: true)
    let key = try base?.key.bytes ?? local.userData(UserDataKey.referrer) ?? local.key.bytes
    var names: [String] = []
    for record in try folder.cores() {
      let core = try folder.get(discoveryKey: record.discoveryKey, isReadOnly: true)
      guard try core.userData(UserDataKey.referrer) == key, let name = try core.userData(UserDataKey.view) else {
        continue
      }
      names.append(String(decoding: name, as: UTF8.self))
    }
    let views = Set(exactly: names.filter { !$0.hasPrefix("_") })
    // The base is only read, so this function is never called.
    return views.isEmpty ? RegistryApplication() : ClosureApplication(views: views.sorted().map(\.text)) { _, _ in }
  }
}
