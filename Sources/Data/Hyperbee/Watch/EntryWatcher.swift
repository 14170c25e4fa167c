/// Watches one entry. It does not wait: call ``poll()`` after the log has changed.
public struct EntryWatcher {
  private let bee: Hyperbee
  private let key: [UInt8]
  private var epoch: UInt64
  private var version: UInt64
  /// The entry at the last ``poll()``; nil when there was none.
  public private(set) var entry: Hyperbee.Entry?

  init(_ bee: Hyperbee, key: [UInt8]) throws {
    self.bee = bee
    self.key = key
    epoch = bee.epoch
    version = bee.version
    entry = try bee.get(key)
  }

  /// Reads the entry again. Returns true when another block holds it, or when the log was truncated since the last
  /// call.
  public mutating func poll() throws -> Bool {
    guard bee.epoch != epoch || bee.version != version else { return false }
    let found = try bee.get(key)
    let isUpdate = bee.epoch != epoch || found?.sequence != entry?.sequence
    epoch = bee.epoch
    version = bee.version
    entry = found
    return isUpdate
  }
}
