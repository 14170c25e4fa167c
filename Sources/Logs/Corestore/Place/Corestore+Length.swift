import ByteCoding
internal import CStatx
public import Hypercore

/// Records the lengths of logs in attributes of the database file, outside its content. A restore that overwrites the
/// file in place with an older database keeps the attributes, so the missing blocks are noticed.
extension Corestore {
  /// Records the length of a log that is written locally, once it is on disk. Does nothing on a file system without
  /// extended attributes.
  public func noteLength(of log: Hypercore) {
    guard let path = databasePath, isDurable else { return }
    let text = Array("\(log.fork) \(log.length)".utf8)
    _ = hypertools_set_attribute(path, Self.attribute(log), text, text.count)
  }

  /// Whether a log is shorter than its recorded length. Its end is then lost, but peers may have it.
  public func hasLostEnd(of log: Hypercore) -> Bool {
    guard let path = databasePath else { return false }
    var bytes = [UInt8](repeating: 0, count: 64)
    let count = hypertools_attribute(path, Self.attribute(log), &bytes, bytes.count)
    let words = String(decoding: bytes.prefix(max(count, 0)), as: UTF8.self).split(separator: " ").map { UInt64($0) }
    guard words.count == 2, let fork = words[0], let length = words[1] else { return false }
    // Read the log again: another process may have appended and noted since it was opened.
    return ((try? read { (log.fork, log.length) }) ?? (log.fork, log.length)) < (fork, length)
  }

  var databasePath: String? { (context.storage as? SQLiteStorage)?.database.path }

  private static func attribute(_ log: Hypercore) -> String {
    "user.hypertools." + Hex.encode(log.discoveryKey.bytes.prefix(8))
  }
}
