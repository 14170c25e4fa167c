import Autobase
import CompactEncoding
import Hypercore
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

extension RegistryNode {
  /// Why a member must not leave yet. A silent one may: nobody can fetch anything from it.
  func lastCopyRefusal(of member: Fixed32, _ nodes: KnownNodes, _ options: OutputOptions) throws -> ToolError? {
    guard nodes.presence(member) != .silent else { return nil }
    let others = try members().filter { !$0.member.isRemoved && $0.key != member && nodes.presence($0.key) != .silent }
    let held: [(name: String, id: VersionID, standing: ModelNotes.Standing)]
    do { held = try ModelNotes(records.bee).versions(heldBy: member) } catch LogError.blockNotAvailable {
      Messages.warning("blocks of the view are missing, so nothing shows whether it has the last copy of a version")
      return nil
    }
    let last = held.filter { item in
      item.standing.isFinished && !others.contains { item.standing.holders.contains($0.key) }
    }
    guard let first = last.first else { return nil }
    let more = last.count > 1 ? ", and of \(last.count - 1) more" : ""
    return ToolError(
      .refused, "\(nodes.beside(options.text(member))) has the last copy of \(first.name)@\(first.id.short)\(more)",
      hints: [
        "run another member with --drives and enough room, until `hc-drive versions` shows its copy",
        "--force goes on anyway",
      ])
  }
}
