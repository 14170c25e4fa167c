public import ByteCoding

/// Which logs of the store peers may read besides those of the registry. A peer can read a log only if it knows the
/// log's key.
public enum SharedLogs: Sendable {
  /// The logs with these discovery keys.
  case some(Set<Fixed32>)
  case all

  package func contains(_ discoveryKey: Fixed32) -> Bool {
    switch self {
    case .some(let keys): keys.contains(discoveryKey)
    case .all: true
    }
  }
}
