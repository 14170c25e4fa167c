public import ByteCoding

/// A store in which a caller can look up logs by name.
public protocol LogStore: AnyObject {
  /// Opens the stored log with a discovery key; nil when there is none. Never creates a log. The caller closes the
  /// session.
  ///
  /// - Throws: an error of the storage.
  func log(discoveryKey: Fixed32) throws -> Hypercore?
}
