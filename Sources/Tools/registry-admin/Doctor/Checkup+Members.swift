import Autobase
import Corestore
import RegistryNode
import ToolKit

extension Checkup {
  /// Whether the other members are up, according to the running node.
  func members(_ store: Corestore) throws -> [Finding] {
    let live = LiveStatus.ask(directory: directory).status
    return try store.read {
      let node = try RegistryNode(store)
      let nodes = try KnownNodes(node, live)
      let members = try node.members().filter { !$0.member.isRemoved }
      guard nodes.isMeasured else {
        return [.ok("members", "\(members.count) members; only a running node knows which are up")]
      }
      let waits = try NodeWait.members(members, node.base.status(), nodes, options)
      guard waits.isEmpty else {
        return waits.map { wait in
          let hint =
            wait.reason == "silent"
            ? "start it; if it is permanently lost, `registry-admin rotate \(options.text(wait.keys[0])) NEW`" : nil
          return .warn("members", nodes.beside(wait.text), hint: hint)
        }
      }
      let up = members.filter { nodes.presence($0.key) == .up }.count
      return [.ok("members", up == members.count ? "all \(up) are up" : "\(up) of \(members.count) are known to be up")]
    }
  }
}
