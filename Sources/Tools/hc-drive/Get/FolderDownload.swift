import Corestore
import Glibc
import Hyperdrive
import ToolKit

/// Fetches files of a drive and writes them into a folder, and once more those that turn out damaged in the store.
struct FolderDownload {
  let open: OpenDrive
  let target: FolderTarget
  let writer: FileWriter
  let inPlace: Bool

  /// - Parameter deleting: the files to remove once the store has all others, and what does that.
  func run(_ files: [DriveFile], deleting: (paths: [DrivePath], run: () throws -> Void)?) throws {
    Heap.reusesLargeBuffers()
    func removeParts() throws {
      try target.removeParts(near: files.map(\.path) + (deleting?.paths ?? []), except: open.store.pathsOfFiles())
    }
    try removeParts()
    defer { try? removeParts() }
    let freed = try deleting?.paths.reduce(0) { try $0 + UInt64(clamping: target.status(of: $1)?.st_size ?? 0) } ?? 0
    var result = try round(files, freed: freed) { missing, failure in
      guard let deleting else { return }
      guard missing.isEmpty else { throw Self.shortage(missing, of: files, after: failure ?? open.idleNode) }
      try deleting.run()
    }
    for file in result.damaged {
      Messages.warning(
        "blocks of \(file.path) are damaged in this store\(open.hasPeers ? ", and will be fetched again" : "")")
    }
    if open.hasPeers, !result.damaged.isEmpty {
      for file in result.damaged { try open.forgetDamage(in: file) }
      let second = try round(result.damaged, freed: 0) { _, _ in }
      result = (result.missing + second.missing, second.damaged, result.failure ?? second.failure)
    }
    guard result.missing.isEmpty, result.damaged.isEmpty else {
      try open.warnOfLostFiles()
      throw Self.shortage(result.missing + result.damaged, of: files, after: result.failure ?? open.idleNode)
    }
  }

  /// Writes the files that are complete, even if others are not.
  private func round(
    _ files: [DriveFile], freed: UInt64, beforeWriting: ([DriveFile], ToolError?) throws -> Void
  ) throws -> (missing: [DriveFile], damaged: [DriveFile], failure: ToolError?) {
    let large = try LargeFiles(files, of: open, into: target, inPlace: inPlace, freed: freed)
    let (failure, damaged) = try large.fetch()
    try open.version?.check(files, of: open)
    let missing = try files.filter { try $0.content?.isStored() == false }
    try beforeWriting(missing, failure)
    let incomplete = Set((missing + damaged).map(\.path))
    do {
      return (missing, try damaged + writer.write(files.filter { !incomplete.contains($0.path) }, large), failure)
    } catch var error as ToolError where error.status == .localIO {
      error.hints.append(DrivePeers.continuation)
      throw error
    }
  }

  private static func shortage(_ missing: [DriveFile], of files: [DriveFile], after failure: ToolError?) -> ToolError {
    if let failure, failure.status == .temporary { return failure }
    let verb = missing.count == 1 ? "is" : "are"
    let rest = missing.count > 1 ? " and others" : ""
    return ToolError(
      .negative,
      "\(missing.count) of \(counted(files.count, "file")) \(verb) "
        + "incomplete in this store: \(missing[0].path)\(rest)",
      hint: failure != nil
        ? "the peers do not have the missing data; try another --peer"
        : "pass --peer KEY@ADDRESS to fetch the missing data from a peer")
  }
}
