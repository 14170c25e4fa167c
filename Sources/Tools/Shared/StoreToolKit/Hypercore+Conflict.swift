public import Hypercore
import ToolKit

extension Hypercore {
  /// Warns when the writer signed two histories of the log, of which other peers may have the other one.
  ///
  /// - Parameter name: the log's name in the message.
  public func warnOfConflict(as name: String) {
    guard isFrozen else { return }
    Messages.warning(
      "\(name) accepts no more data (it is frozen), because its writer signed two "
        + "conflicting histories; peers may have a different history than this store")
  }
}
