public import ByteCoding

/// Why an operation on a base failed.
public enum AutobaseError: Error, Equatable, Sendable {
  /// There is no local writer, or it is not a member.
  case notWritable
  /// A value is empty: peers would read it as an ack, and views would differ.
  case emptyValue
  /// Code outside `apply` tried to write to a view.
  case viewNotWritable(String)
  /// No view with this name was opened.
  case unknownView(String)
  /// Signed blocks would have been truncated.
  case truncationOfSignedBlocks(String, to: UInt64, signed: UInt64)
  /// `apply` tried to remove the only indexer.
  case lastIndexer
  /// The system view has a version that this program does not support.
  case upgradeRequired(UInt64)
  /// `apply` stopped the base. It makes no progress until it is opened with an `apply` that can handle the node.
  case interrupted(String)
  /// The base was closed, by `close` or after a failure. Open it again.
  case closed
  /// The manifest of a required core is not known yet.
  case manifestUnknown(Fixed32)
  /// The stored data contradicts itself.
  case corrupt(String)
}

extension AutobaseError: CustomStringConvertible {
  /// One line for people, in the wording of the reference where it has one.
  public var description: String {
    switch self {
    case .notWritable: "Not writable"
    case .emptyValue: "A value must not be empty"
    case .viewNotWritable(let name): "View \(name) can only be written inside the apply function"
    case .unknownView(let name): "No view named \(name) was opened"
    case .truncationOfSignedBlocks(let name, let length, let signed):
      "View \(name) cannot be truncated to length \(length), because its first "
        + "\(signed) blocks are signed and cannot be removed"
    case .lastIndexer: "Not allowed to remove the last indexer"
    case .upgradeRequired(let version):
      "Autobase upgrade required: the system log has format version "
        + "\(version), which this version of hypertools cannot read"
    case .interrupted(let reason): "Interrupted by the apply function: \(reason)"
    case .closed: "Autobase is closing"
    case .manifestUnknown(let key): "The manifest of the log \(key) has not been received yet"
    case .corrupt(let reason): "The store is inconsistent: \(reason)"
    }
  }
}
