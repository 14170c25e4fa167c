import ByteCoding
internal import CStatx
public import Hypercore

/// Records the lengths of logs in attributes of the database file, outside its content. A restore that overwrites the
/// file in place with an older database keeps the attributes, so the missing blocks are noticed.
extension Corestore {
  /// Records the length of a log that is written locally, once it is on disk. Does nothing on a file system without
  /// extended attributes.
  public func noteLength(of log: Hypercore) {
    if isDurable { setAttribute(Self.attribute(log), "\(log.fork) \(log.length)") }
  }

  /// Whether a log is shorter than its recorded length. Its end is then lost, but peers may have it.
  public func hasLostEnd(of log: Hypercore) -> Bool {
    let words = String(decoding: attribute(Self.attribute(log)), as: UTF8.self).split(separator: " ").map { UInt64($0) }
    guard words.count == 2, let fork = words[0], let length = words[1] else { return false }
    // Read the log again: another process may have appended and noted since it was opened.
    return ((try? read { (log.fork, log.length) }) ?? (log.fork, log.length)) < (fork, length)
  }

  /// An attribute of the database file; empty when there is none.
  func attribute(_ name: String) -> [UInt8] {
    guard let path = databasePath else { return [] }
    var bytes = [UInt8](repeating: 0, count: 128)
    let count = hypertools_attribute(path, name, &bytes, bytes.count)
    return Array(bytes.prefix(max(count, 0)))
  }

  func setAttribute(_ name: String, _ text: String) {
    if let path = databasePath { _ = hypertools_set_attribute(path, name, text, text.utf8.count) }
  }

  private var databasePath: String? { (context.storage as? SQLiteStorage)?.database.path }

  private static func attribute(_ log: Hypercore) -> String {
    "user.hypertools." + Hex.encode(log.discoveryKey.bytes.prefix(8))
  }
}
