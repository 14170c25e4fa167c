public import ByteCoding
public import Corestore
import Hypercore
import ToolKit

/// The names of a store's logs as users type them. They may contain any character.
public struct LogNames {
  /// The namespaces of our tools. Older stores hold only the hashes of namespaces, not their names.
  private static let namespaces = ["registry"]

  private var names: [Fixed32: ExactText] = [:]
  private var entries: [(name: String, key: Fixed32)] = []

  public init(_ store: Corestore) throws {
    var prefixes = [store.namespace: ""]
    for name in LogNames.namespaces { prefixes[store.namespace(name).namespace] = name + "/" }
    for (alias, core) in try store.aliases() {
      let prefix = try prefixes[alias.namespace] ?? LogNames.prefix(alias.namespace, in: store)
      prefixes[alias.namespace] = prefix
      let name = prefix + String(decoding: alias.name, as: UTF8.self)
      entries.append((name, core.key))
      names[core.key] = min(names[core.key] ?? ExactText(name), ExactText(name))
    }
  }

  /// The prefix for names in a namespace: its path, or the beginning of its hash when the path is unknown.
  private static func prefix(_ namespace: Fixed32, in store: Corestore) throws -> String {
    guard let path = try store.path(ofNamespace: namespace) else { return "(\(namespace.description.prefix(8)))/" }
    return path.map { String(decoding: $0, as: UTF8.self) + "/" }.joined()
  }

  /// The name of the log with this key; the smallest one when it has several.
  public subscript(key: Fixed32) -> String? { names[key]?.text }

  /// The key of the log that a list shows under this name; nil when there is none or more than one.
  public func key(of text: String) -> Fixed32? {
    let exact = entries.filter { $0.name.isExactly(text) }
    let keys = Set((exact.isEmpty ? entries.filter { SafeText.shows($0.name, as: text) } : exact).map(\.key))
    return keys.count == 1 ? keys.first : nil
  }
}
