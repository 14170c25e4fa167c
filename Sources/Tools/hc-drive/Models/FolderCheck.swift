import ByteCoding
import Glibc
import HubProtocol
import HypercoreCrypto
import Hyperdrive
import JSON
import Registry
import SystemPackage
import ToolKit

/// Compares a folder with a version. It needs neither the drive nor a store.
struct FolderCheck {
  let pinned: FoundModel.Pinned
  let folder: String
  let choice: FileChoice

  /// Prints what differs: `~` a changed file, `-` a missing one, `+` one that the version does not have.
  func run(_ options: OutputOptions) throws {
    try FolderSource.check(
      folder, hint: "check the folder's path and the order of the arguments: the model comes first, then the folder")
    let (target, exclusions) = (try FolderTarget(folder, isChanging: false), Exclusions(choice, in: folder))
    var progress = Progress("checked", total: pinned.version.byteCount, unit: .bytes)
    var (steps, known, count) = ([(MirrorStep.Kind, DrivePath)](), Set<DrivePath>(), 0)
    for file in pinned.version.files {
      let path = try DrivePath(file.path, convention: .unix)
      known.insert(path)
      guard !exclusions.excludes(path, isLink: file.kind == .link) else { continue }
      count += 1
      guard try target.status(of: path) != nil else {
        steps.append((.remove, path))
        continue
      }
      if try !has(file, at: path, in: target, &progress) { steps.append((.change, path)) }
    }
    // A folder matches the version that was published from it, although the version lacks its secrets and caches.
    let leftOut = LeftOutFiles(in: folder, exclusions)
    for path in try target.files(at: .root, exclusions, withAnyName: true) where !known.contains(path) {
      switch try? leftOut.verdict(on: path) {
      case .secret, .cache: break
      case .publish, .ignored, nil: steps.append((.add, path))
      }
    }
    exclusions.tell("leaving out")
    leftOut.tell("leaving out")
    let output = Output.standard()
    for (kind, path) in steps.sorted(by: { $0.1 < $1.1 }) {
      try options.json
        ? output.line(["change": .string(kind.rawValue), "path": .string("\(path)")])
        : output.line("\(kind.sign) \(SafeText.line("\(path)"))")
    }
    if steps.isEmpty, !options.json {
      try output.line(SafeText.line("\(counted(count, "file")) checked, all match \(pinned.text)"))
    }
    try output.flush()
    guard !steps.isEmpty else { return }
    throw ToolError(
      .negative,
      "the folder \(folder) does not match \(pinned.text): \(counted(steps.count, "file differs", "files differ"))")
  }

  /// Whether a file may be run does not count: many disks and archives lose that.
  private func has(
    _ file: ModelVersion.File, at path: DrivePath, in target: FolderTarget, _ progress: inout Progress
  ) throws -> Bool {
    guard let root = target.root else { return false }
    let hash = SHA256()
    if file.kind == .link {
      guard let text = try root.link(path.relative) else { return false }
      hash.update(Array(DriveLinks.portable(text, at: path, in: target.fullPath).utf8)[...])
    } else {
      // Caches of model hubs keep each file as a link to its content.
      var status = stat()
      guard stat(root.place(path), &status) == 0, status.isRegular, status.st_size == file.byteCount else {
        return false
      }
      let reader = try FileReader(path.relative, in: root, followsLink: true)
      while let block = try reader.next() {
        hash.update(block[...])
        progress.advance(by: UInt64(block.count))
      }
    }
    return hash.finalize() == file.hash
  }
}
