public import ArgumentParser
public import ByteCoding
public import Corestore
public import Hypercore
import HypercoreCrypto
import ToolKit

/// A log on the command line: a key in any form, or its name in the store. `a/b` is the name `b` in the namespace `a`.
public struct LogReference: ExpressibleByArgument, Hashable, Sendable {
  /// The text as the user typed it.
  public let text: String

  public init?(argument: String) {
    guard !argument.isEmpty else { return nil }
    text = argument
  }

  public var key: Fixed32? { try? KeyIdentifier.decode(text) }

  /// The namespace and the name, for a text that is not a key.
  public func name(in store: Corestore) -> (store: Corestore, name: String) {
    let parts = text.utf8.split(separator: UInt8(ascii: "/")).map { String(Substring($0)) }
    guard let last = parts.last else { return (store, text) }
    return (parts.dropLast().reduce(store) { $0.namespace($1) }, last)
  }

  /// The key of the log. A log given by name must exist.
  public func key(in store: Corestore) throws -> Fixed32 { try key ?? find(in: store).key }

  /// The log with this key or name, or the one that a list shows under this name; nil when there is none.
  public func existing(in store: Corestore) throws -> Hypercore? {
    if let key { return try store.has(key: key) ? store.get(key: key) : nil }
    let (folder, name) = name(in: store)
    if try folder.has(name: name) { return try folder.get(name: name) }
    return try LogNames(store).key(of: text).map { try store.get(key: $0) }
  }

  /// The log with this key or name, else the only log whose key begins with this text; nil when there is none.
  package func known(in store: Corestore) throws -> Hypercore? {
    try existing(in: store) ?? key(beginningIn: store).map { try store.get(key: $0) }
  }

  private func key(beginningIn store: Corestore) throws -> Fixed32? {
    try ShortKey(text)?.key(among: store.cores().map(\.key), of: "logs")
  }

  /// The log, which must exist. The short form of its key is enough.
  ///
  /// - Throws: ``ToolError`` with status ``ExitStatus/negative`` when it does not exist.
  public func find(in store: Corestore) throws -> Hypercore {
    if let log = try known(in: store) { return log }
    if let key {
      throw ToolError(
        .negative, "no log with the key \(KeyIdentifier.encode(key))",
        hint: "\(here: "hc-log ls") lists the logs of the store")
    }
    throw ToolError(.negative, "no log is called \(text)", hint: "\(here: "hc-log ls") lists the logs of the store")
  }

  /// The stored record of the log, which must exist. This works even when the log is too damaged to open.
  ///
  /// - Throws: ``ToolError`` with status ``ExitStatus/negative`` when it does not exist.
  public func findRecord(in store: Corestore) throws -> CoreRecord {
    let found: CoreRecord?
    if let key {
      found = try store.cores().first { $0.key == key }
    } else {
      let (folder, name) = name(in: store)
      found =
        try folder.aliases(ofNamespace: folder.namespace).first { $0.alias.name == Array(name.utf8) }?.core
        ?? (LogNames(store).key(of: text) ?? key(beginningIn: store)).flatMap { key in
          try store.cores().first { $0.key == key }
        }
    }
    guard let found else {
      throw ToolError(.negative, "no log is called \(text)", hint: "\(here: "hc-log ls") lists the logs of the store")
    }
    return found
  }
}
