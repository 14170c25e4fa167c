import Basics
import HubProtocol
import Registry
import RegistryNode
import ToolKit

/// Warns of the prefixes of grants and retention rules that can match nothing.
enum PrefixCheck {
  static func prefixes(of rights: [String]) -> [String] {
    rights.flatMap { ClusterGrant.limitedGrant($0)?.readPrefixes ?? [] }
  }

  /// - Parameter node: nil if no store tells which names exist.
  static func warn(of prefixes: [String], at node: RegistryNode?) {
    guard !prefixes.isEmpty else { return }
    // The names of records have no fixed form.
    if let node, case let definition = try? node.newestDefinition(), definition?.isRegistry != true {
      guard let types = definition?.collections.compactMap(\.key.first?.type), !types.isEmpty,
        types.allSatisfy({ type in ["uint", "int", "float", "bool"].contains(where: type.hasPrefix) })
      else { return }
      return Messages.warning(
        "a prefix would match no record, because in no collection of this database is the first "
          + "key field a string; grant the permission \"write\" without a prefix")
    }
    var names: [String] = []
    if let table = node.map({ VersionTable($0.records.bee) }) {
      while let name = try? table.name(after: names.last) { names.append(name) }
    }
    for prefix in Set(prefixes).sorted() {
      // An entry without versions may have any name.
      let entries = [
        try? node?.view.get(prefix), try? node?.view.list(ListRequest(after: prefix, limit: 1)).entries.first,
      ]
      guard let text = NamePrefix.warning(of: prefix, names: names + entries.compactMap { $0?.name }) else { continue }
      Messages.warning(SafeText.line(text))
    }
  }
}

extension SettingChange {
  func warn(ofPrefixes prefixes: [String]) { try? read { PrefixCheck.warn(of: prefixes, at: $0) } }
}
