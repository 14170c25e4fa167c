import Corestore
import Hypercore
import Hyperdrive
import StoreToolKit
import ToolKit

extension Drive {
  /// The files outside of the store that have contents of this version.
  func outsideFiles(of store: Corestore) throws -> [Corestore.OutsideFile] {
    let all = try store.outsideFiles(of: contents().key)
    guard !all.isEmpty else { return [] }
    let needed = try files().collect().compactMap { $0.entry.blob?.blocks }
    return all.filter { file in file.blocks.contains { blocks in needed.contains { $0.overlaps(blocks) } } }
  }

  /// Names the files outside of the store that no longer have their contents.
  func warnOfLostFiles(of store: Corestore) throws {
    let lost = try outsideFiles(of: store).filter { $0.condition != .sound }
    for problem in lost.prefix(5).compactMap(\.problem) { Messages.warning(problem) }
    if lost.count > 5 { Messages.warning("and \(counted(lost.count - 5, "more file"))") }
    if lost.contains(where: { $0.condition == .damaged }) {
      Messages.hint(
        isOwn
          ? "put a good copy in its place, and import it again"
          : "`hc-log clear --damaged` forgets these bytes, so that peers can send them again")
    } else if !lost.isEmpty {
      Messages.hint(
        isOwn
          ? "`hc-drive import --in-place FOLDER DRIVE` finds files that were moved or touched"
          : "`hc-drive get --in-place DRIVE -o FOLDER` finds files that were moved or touched; with --peer, it fetches "
            + "the others")
    }
  }
}

extension OpenDrive {
  func warnOfLostFiles() throws { try drive.warnOfLostFiles(of: store) }
}

extension ToolError {
  /// The blocks of an encrypted drive are not the bytes of its files.
  static let encryptedInPlace = ToolError(
    .refused, "an encrypted drive needs a copy of its files in the store", hint: "leave out --in-place")
}
