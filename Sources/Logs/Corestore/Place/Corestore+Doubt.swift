import ByteCoding
package import Hypercore

/// A store that has gone back in time, by a restore or a copy, may lack the ends of the logs that it writes, and whole
/// logs that were made later. Peers may have them, so another block could begin a second history. The store is then in
/// doubt about each of its logs until that log is confirmed.
///
/// | where | value |
/// |---|---|
/// | `doubt` in `meta` | a random number for each time that the store has gone back; empty when all logs are confirmed |
/// | `confirmed_<discovery key in hex>` | the number of the doubt that has ended for this log |
/// | `user.hypertools.write`, an attribute of the database file | the last write: discovery key, fork and length |
/// | `lost_write` in `meta` | such a write that the database did not have |
///
/// One attribute serves all logs, since a file has room for only a few: a database that lacks any write lacks the last.
extension Corestore {
  private static let doubtProperty = "doubt"
  private static let lostWriteProperty = "lost_write"
  private static let writeAttribute = "user.hypertools.write"

  /// Whether logs that are not confirmed may be longer elsewhere.
  package func isInDoubt() throws -> Bool { try !property(Self.doubtProperty).isEmpty }

  /// Whether this store writes a log of which peers may have more.
  package func isInDoubt(about log: Hypercore) throws -> Bool {
    try log.keyPair != nil && isInDoubt() && property(Self.confirmation(log)) != property(Self.doubtProperty)
  }

  /// Puts all logs in doubt, including those that are made from now on: their names lead to the same keys as before.
  package func beginDoubt() throws {
    try setProperty(Self.doubtProperty, Array("\(UInt64.random(in: 0 ... .max))".utf8))
  }

  /// Declares that no peer has more of a log.
  package func endDoubt(about log: Hypercore) throws {
    try write {
      if try isInDoubt(about: log) { try setProperty(Self.confirmation(log), property(Self.doubtProperty)) }
    }
  }

  /// Declares that no peer has more of any log.
  package func endDoubt() throws {
    if try isInDoubt() { try setProperty(Self.doubtProperty, []) }
  }

  /// The length that a log is known to have had, if it is shorter now.
  package func lostLength(of log: Hypercore) throws -> UInt64? {
    guard let write = Write(try property(Self.lostWriteProperty)), write.discoveryKey == log.discoveryKey,
      try lacks(write)
    else { return nil }
    return write.length
  }

  /// Records each committed write of a session outside of the database, where it outlasts an older database that is copied
  /// over the file. Does nothing on a file system without extended attributes.
  package func noteWrites(to log: Hypercore) {
    log.onEvent = { [self, unowned log] _ in
      setAttribute(Self.writeAttribute, "\(Hex.encode(log.discoveryKey.bytes)) \(log.fork) \(log.length)")
    }
  }

  /// Begins a doubt if the database lacks the last write. That must precede any download, which could hide the loss.
  func noticeLostWrite() throws {
    let text = attribute(Self.writeAttribute)
    func isNews(_ write: Write) throws -> Bool { try lacks(write) && property(Self.lostWriteProperty) != text }
    guard let last = Write(text), try isNews(last) else { return }
    try write {
      guard try isNews(last) else { return }
      try setProperty(Self.lostWriteProperty, text)
      try beginDoubt()
    }
  }

  private struct Write {
    let discoveryKey: Fixed32
    let fork, length: UInt64

    init?(_ text: [UInt8]) {
      let words = String(decoding: text, as: UTF8.self).split(separator: " ").map(String.init)
      guard words.count == 3, let key = Hex.decode(words[0]).flatMap({ Fixed32($0) }), let fork = UInt64(words[1]),
        let length = UInt64(words[2])
      else { return nil }
      (discoveryKey, self.fork, self.length) = (key, fork, length)
    }
  }

  private func lacks(_ write: Write) throws -> Bool {
    try read {
      let record = try context.storage.core(discoveryKey: write.discoveryKey)
      guard let head = try record.flatMap({ try context.storage.area($0.area) })?.head else { return true }
      return (head.fork, head.length) < (write.fork, write.length)
    }
  }

  private static func confirmation(_ log: Hypercore) -> String { "confirmed_" + Hex.encode(log.discoveryKey.bytes) }

  private func property(_ key: String) throws -> [UInt8] { try read { try context.storage.property(key) ?? [] } }

  private func setProperty(_ key: String, _ value: [UInt8]) throws {
    try write { try context.storage.setProperty(key, value) }
  }
}
