import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import ToolKit

/// A drive on the command line: its name in the store, its key in any form, a link, or `model:NAME[@REVISION]` for
/// a model of the registry.
///
/// A link may name a version and a file: `pear://[FORK.LENGTH.]KEY[.HASH][/PATH]`.
struct DriveReference: ExpressibleByArgument, Hashable {
  enum Target: Hashable {
    case name(String)
    case key(Fixed32)
    case model(String)
  }

  /// The text as the user typed it.
  let text: String
  let target: Target
  /// The version that a link names.
  private(set) var version: UInt64?
  private(set) var fork: UInt64?
  private(set) var treeHash: Fixed32?
  /// The path that a link names.
  private(set) var path: String?

  init?(argument: String) {
    guard !argument.isEmpty else { return nil }
    text = argument
    if let name = Self.rest(of: argument, after: "model:") {
      guard !name.isEmpty else { return nil }
      target = .model(name)
    } else if let link = Self.rest(of: argument, after: "pear://") {
      let end = link.utf8.firstIndex(of: UInt8(ascii: "/")) ?? link.endIndex
      var parts = link[..<end].split(separator: ".", omittingEmptySubsequences: false)[...]
      if parts.count > 2 {
        guard let fork = UInt64(parts.removeFirst()), let version = UInt64(parts.removeFirst()) else { return nil }
        (self.fork, self.version) = (fork, version)
      }
      guard let key = try? KeyIdentifier.decode(String(parts.removeFirst())), parts.count <= 1 else { return nil }
      target = .key(key)
      if let hash = parts.first {
        guard let hash = try? KeyIdentifier.decode(String(hash)) else { return nil }
        treeHash = hash
      }
      if link[end...].utf8.count > 1 { path = String(link[end...]) }
    } else if let key = try? KeyIdentifier.decode(argument) {
      target = .key(key)
    } else {
      target = .name(argument)
    }
  }

  private static func rest(of text: String, after prefix: String) -> String? {
    text.utf8.starts(with: prefix.utf8) ? String(text.utf8.dropFirst(prefix.utf8.count)) : nil
  }

  /// The key of the drive.
  ///
  /// - Throws: ``ToolError`` with status ``ExitStatus/negative`` when there is no such drive or entry.
  func key(in location: StoreLocation) throws -> Fixed32 {
    switch target {
    case .key(let key): return key
    case .name(let name):
      let store = try location.openDrives()
      let folder = Self.folder(name, in: store)
      guard try folder.has(name: "db") else {
        // A namespace with a slash in it, as `publish` makes one, is not found by the parts of the name.
        let drives = try store.drives()
        if let listed = drives.first(where: { $0.name?.isExactly(name) == true }) { return listed.log.key }
        if let key = try ShortKey(name)?.key(among: drives.map(\.log.key), of: "drives") { return key }
        let model = name.contains("/") ? ["if you mean a model, write \(SafeText.word("model:" + name))"] : []
        throw ToolError(
          .negative, "the store has no drive named \(name)",
          hints: model + [
            "\(here: "hc-drive create \(SafeText.word(name))") creates the drive",
            "\(here: "hc-drive ls") lists the drives of the store",
          ])
      }
      return try folder.get(name: "db", isReadOnly: true).key
    case .model(let text): return try ModelLookup(text: text, location: location, peers: nil).find().drive
    }
  }

  /// The namespace that holds a drive with a name.
  static func folder(_ name: String, in store: Corestore) -> Corestore {
    name.utf8.split(separator: UInt8(ascii: "/")).reduce(store) { $0.namespace(Array($1)) }
  }
}
