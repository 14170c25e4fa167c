import Autobase
import ByteCoding
import Corestore
import Hypercore
import StoreToolKit
import ToolKit

extension Corestore {
  /// Runs one transaction, which is read-only for a dry run.
  func write<R>(unless dryRun: Bool, _ body: () throws -> R) throws -> R {
    dryRun ? try read(body) : try write(body)
  }
}

extension LogReference {
  /// Stores the name of the log's namespace. Older stores contain only its hash.
  func rememberNamespace(in store: Corestore) throws {
    let (folder, name) = name(in: store)
    if try key == nil && folder.has(name: name) { try folder.rememberNamespace() }
  }

  /// Finds a log in order to change it by hand.
  ///
  /// - Parameter writing: whether the change needs a new signature, which only the store with the key pair can make.
  /// - Throws: ``ToolError``, refused when this store cannot write the log, when peers may have more of it, or when an
  ///   Autobase writes it: a foreign block in its own log would stop a node for good.
  func findToChange(in store: Corestore, at location: StoreLocation, writing: Bool = true) throws -> Hypercore {
    let log = try find(in: store)
    if try Autobase.owns(log) {
      throw ToolError(
        .refused, "the log \(text) belongs to an Autobase in this store, and cannot be changed directly",
        hint: try Remedy(location).appending(toBaseIn: Self.namespace(ofBaseOf: log, in: store)))
    }
    guard writing else { return log }
    let guardian = WriteGuard(store)
    guard log.isWritable else {
      guard try guardian.hasLostKey(of: log) else { throw SessionError.notWritable }
      let (option, name) = (guardian.option, try guardian.word(for: log))
      throw WriteGuard.lostKey(
        of: text,
        copying: "`hc-log create\(option) NEW`, then pipe `hc-log cat\(option) --length-prefixed \(name)` into "
          + "`hc-log append\(option) --length-prefixed NEW`")
    }
    try guardian.admit(log)
    return log
  }

  /// The namespace that holds the base of a log; nil when it has no name here.
  private static func namespace(ofBaseOf log: Hypercore, in store: Corestore) throws -> String? {
    func base(_ log: Hypercore) throws -> [UInt8] { try log.userData(UserDataKey.referrer) ?? log.key.bytes }
    let names = try LogNames(store)
    for record in try store.cores() {
      guard let path = names[record.key]?.split(separator: "/"), path.last == "local",
        try base(store.get(key: record.key, isReadOnly: true)) == base(log)
      else { continue }
      return path.dropLast().joined(separator: "/")
    }
    return nil
  }
}
