import ByteCoding
import Corestore
import RegistryNode
import StoreToolKit
import ToolKit

extension RemainingAccess {
  /// Reads the store anew, since grants may have arrived while the removal waited for its votes.
  init(of member: Fixed32, in location: StoreLocation, _ live: LiveStatus?) throws {
    let store = try location.openNode(isReadOnly: true)
    self = try store.read { RemainingAccess(of: member, at: try RegistryNode(store), live, readsLog: true) }
  }

  func warn(_ nodes: KnownNodes) {
    for way in ways {
      let text = QuotedCommand.aimingAll(in: way.text, at: .here)
      Messages.warning(SafeText.line(way.kind == .addedThere ? nodes.beside(text) : text))
      for command in way.commands {
        Messages.hint("to end \(way.commands.count > 1 ? "part of that access" : "that access"), run \(here: command)")
      }
    }
  }
}
