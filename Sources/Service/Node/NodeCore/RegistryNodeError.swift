public import ByteCoding

/// Why a node cannot be opened, or cannot answer.
public enum RegistryNodeError: Error, Equatable, Sendable {
  case otherRegistry(expected: Fixed32, found: Fixed32)
  /// The store holds no registry, and it is open only for reading.
  case notInitialized
  /// The block of the system view that lists the members has not arrived yet after a fast-forward.
  case membersUnknown(block: UInt64, length: UInt64)
  /// Another process is the node of this store.
  case alreadyRunning(path: String, processID: Int32?)
  /// The lock file cannot be opened or locked.
  case lock(path: String, code: Int32)
}

extension RegistryNodeError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .otherRegistry(let expected, let found): "The store belongs to the registry \(found), not to \(expected)"
    case .notInitialized: "The store holds no registry"
    case .membersUnknown(let block, let length):
      "The node is still downloading the system log, which lists the members (block \(block) of \(length) is missing)"
    case .alreadyRunning(let path, let processID):
      "Another node is running on this store" + (processID.map { " (process \($0))" } ?? "") + ": \(path) is locked"
    case .lock(let path, let code): "Cannot lock the file \(path): error \(code)"
    }
  }
}
