package import ByteCoding
package import RegistryClient
package import RegistryNode

/// Why a model is not read or changed. `waits` is what the node says that it waits for, and `place` names a node.
package enum ModelFailure: Error {
  case nodeNotRunning
  /// The view's key is not the one that the user expects.
  case otherView(Fixed32, place: String)
  case noModel(String)
  case noVersions(String)
  /// The named model, or `NAME@REVISION`, is in the trash.
  case inTrash(TrashAddress)
  case noRevision(String, of: String)
  case ambiguousRevision(String, of: String)
  case badName(flaw: String)
  case nameOfVersion(String)
  case earlierChangeUnsigned(waits: [String])
  case alwaysOvertaken
  /// No majority has confirmed that the node's state is current.
  case unconfirmed(waits: [String])
  /// The store lacks a block of the registry, which a running node fetches.
  case missingBlock(UInt64, isNodeRunning: Bool)
  /// The change may still take effect.
  case unsigned(change: String, silence: NodeClient.NoAnswer?, waits: [String])
  /// A publication has not taken effect, and will not.
  ///
  /// - Parameter isNew: whether its version is on no branch.
  case stalled(String, Obstacle, isNew: Bool)

  package enum Obstacle {
    case silence(NodeClient.NoAnswer)
    case signatures(waits: [String])
    case copies(HoldReply, place: String)
  }
}
