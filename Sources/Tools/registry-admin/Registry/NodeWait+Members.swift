import Autobase
import CompactEncoding
import RegistryNode
import ToolKit

extension NodeWait {
  /// Problems with the other members: which ones are silent, and whether the others can still decide. Empty when no
  /// running node has measured this.
  static func members(
    _ members: [(key: Fixed32, member: Member)], _ status: AutobaseStatus, _ nodes: KnownNodes,
    _ options: OutputOptions
  ) -> [NodeWait] {
    // A removed indexer still votes until its removal is final.
    let concerned = members.filter { !$0.member.isRemoved || status.indexers.contains($0.key) }.map(\.key)
    let silent = concerned.filter { nodes.presence($0) == .silent }
    var waits = silent.map { key in
      NodeWait("silent", "\(options.text(key)) is silent, \(nodes.silenceText(key))", from: [key])
    }
    let absent = status.indexers.filter { silent.contains($0) }
    if status.indexers.count - absent.count < status.majority {
      waits.append(
        NodeWait(
          "quorum",
          "nothing becomes final: \(status.majority) of \(status.indexers.count) indexers must vote, but "
            + "\(absent.count) are silent", from: absent, needed: status.majority))
    }
    return waits
  }
}
