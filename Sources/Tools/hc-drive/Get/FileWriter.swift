import ByteCoding
import Corestore
import Glibc
import Hypercore
import Hyperdrive
import Models
import SystemPackage
import ToolKit

/// Writes files that differ from those on the disk. Each is on disk before it gets its name.
final class FileWriter {
  /// Files wait for the disk together, which takes little longer than for one. Each is open meanwhile.
  private static let (batchCount, batchByteCount): (Int, UInt64) = (min(128, Int(getdtablesize()) / 4), 64 << 20)

  private let open: OpenDrive
  private let target: FolderTarget
  private let links: DriveLinks
  private let isDryRun: Bool
  private let report: (MirrorStep) throws -> Void
  private var progress: Progress
  private var waiting: [(part: Part, step: MirrorStep, onNamed: () throws -> Void)] = []
  /// The files written in this run, by their place on the disk, to notice names that the disk takes for one.
  private var written: [FileIdentity: DrivePath] = [:]
  /// Runs that write into a folder and into one below it do not wait for each other.
  private let run = String(UInt32.random(in: 0...(.max)), radix: 36)
  /// The files that cannot be on this disk.
  private(set) var failures: [ToolError] = []

  init(
    _ files: [DriveFile], of open: OpenDrive, into target: FolderTarget, isDryRun: Bool,
    report: @escaping (MirrorStep) throws -> Void
  ) {
    (self.open, self.target, self.isDryRun, self.report) = (open, target, isDryRun, report)
    links = DriveLinks(files, in: target)
    progress = Progress("written", total: files.reduce(0) { $0.addingWithoutOverflow($1.knownByteCount) }, unit: .bytes)
  }

  /// Writes files, and waits until they are on disk.
  ///
  /// - Returns: those of which the store has damaged blocks.
  func write(_ files: [DriveFile], _ large: LargeFiles?) throws -> [DriveFile] {
    var damaged: [DriveFile] = []
    for file in files {
      do { try refusing { try write(file, large) } } catch is LogError { damaged.append(file) } catch {
        // Files that are complete need not be written again.
        try? commit()
        throw error
      }
      if waiting.count >= Self.batchCount || waiting.reduce(0, { $0 + $1.step.addedByteCount }) >= Self.batchByteCount {
        try commit()
      }
    }
    try commit()
    if !isDryRun { try target.sync() }
    return damaged
  }

  private func refusing(_ body: () throws -> Void) throws {
    do { try body() } catch let error as ToolError where error.status == .refused {
      Messages.warning(error.message)
      failures.append(error)
    }
  }

  static func folderError(_ file: DrivePath, _ target: FolderTarget) -> ToolError {
    ToolError(
      .refused, "cannot write the file \(file): a folder with that name exists in \(target.path)",
      hint: target.deletes
        ? "remove that folder yourself; --delete does not remove a folder that "
          + "contains excluded files or files of the drive"
        : "remove that folder yourself, or pass --delete, which removes the files that are not in the drive")
  }

  // MARK: Comparing

  private func write(_ file: DriveFile, _ large: LargeFiles?) throws {
    if let problem = FolderTarget.problem(file.path) {
      throw ToolError(
        .refused, "cannot write \(file.path), because that path cannot be used for a local file: \(problem)")
    }
    // A drive can have a file and a folder of one name.
    if waiting.contains(where: { file.path.isBelow($0.step.path) }) { try commit() }
    let link = try file.entry.link.map { try links.text(of: $0, at: file.path) }
    let folder = try target.folder(of: file.path, creating: false)
    let old = try folder?.status(file.path.nameText)
    let step = MirrorStep(
      kind: old == nil ? .add : .change, path: file.path, removedByteCount: 0, addedByteCount: file.knownByteCount)
    let state = large?.take(file)
    // A killed run may have given it its name.
    target.willSync(file.path)
    if let old, let folder {
      try checkName(file.path, old)
      if old.isFolder, !isDryRun { throw Self.folderError(file.path, target) }
      if let link {
        if try folder.link(file.path.nameText)?.isExactly(link) == true { return }
      } else if try isEqual(file, state) {
        if old.isExecutable == file.entry.isExecutable { return }
        if isDryRun
          || fchmodat(folder.descriptor.rawValue, file.path.nameText, file.entry.mode(from: old.st_mode), 0) == 0
        {
          try commit()
          return try report(step)
        }
      }
    }
    try target.checkChange(of: file.path)
    guard !isDryRun else { return try report(step) }
    switch state {
    case .copied(let part)?: waiting.append((part, step, {}))
    case .arrived(let part)?: waiting.append((part, step, { try large?.leave(part.file) }))
    case .there?, nil: waiting.append((try part(file, link: link), step, {}))
    }
  }

  private func isEqual(_ file: DriveFile, _ state: LargeFiles.State?) throws -> Bool {
    switch state {
    case .there?: true
    case .arrived?: false
    case .copied?, nil: try target.has(file) { progress.advance(by: UInt64($0)) }
    }
  }

  private func checkName(_ path: DrivePath, _ status: stat) throws(ToolError) {
    guard let other = written[FileIdentity(status)], other != path else { return }
    throw ToolError(
      .refused, "cannot write both \(path) and \(other): this file system treats the two names as the same",
      hint: "download the two files separately, into different folders")
  }

  // MARK: Writing

  private func part(_ file: DriveFile, link: String?) throws -> Part {
    _ = try target.folder(of: file.path, creating: true)
    let part = Part(for: file, named: "\(run)-\(waiting.count)", in: file.path.folder, of: target, isTemporary: true)
    if let link {
      try part.link(to: link)
      return part
    }
    let descriptor = try part.open(creating: true)
    guard let content = try file.content, try !clone(content, into: descriptor) else { return part }
    var (reader, offset) = (try open.reader(of: content), UInt64(0))
    try part.writing {
      if try content.byteCount() >= FileSize.ownFile { try descriptor.reserve(content.byteCount()) }
      while let block = try reader.next() {
        try descriptor.writeAhead(block[...], at: offset)
        offset += UInt64(block.count)
        progress.advance(by: UInt64(block.count))
      }
      descriptor.beginWriting()
    }
    return part
  }

  /// Lets a part share the blocks of the file that has the content, if the file system can, and if they are right.
  private func clone(_ content: Content, into part: FileDescriptor) throws -> Bool {
    guard content.blob.byteLength >= FileSize.ownFile, let place = try open.places(of: content).first,
      place.blocks == content.blob.blocks, place.file.stamp?.byteCount == content.blob.byteLength,
      place.file.condition == .sound,
      let source = try? FileReader(place.file.path), part.clone(source.descriptor)
    else { return false }
    let copy = try FileReader(attempt("cannot read \(source.path)") { try part.duplicate() }, source.path)
    return try content.isEqual(to: copy) { progress.advance(by: UInt64($0)) }
  }

  private func commit() throws {
    let batch = waiting
    waiting = []
    for (part, _, _) in batch { try part.sync() }
    for (part, step, onNamed) in batch {
      try refusing {
        if let old = try target.status(of: step.path) { try checkName(step.path, old) }
        try part.rename()
        if let new = try target.status(of: step.path) { written[FileIdentity(new)] = step.path }
        try onNamed()
        try report(step)
      }
    }
  }
}

extension FolderTarget {
  /// Whether the folder has the bytes of a file of a drive.
  func has(_ file: DriveFile, onRead: (Int) -> Void = { _ in }) throws -> Bool {
    guard file.entry.link == nil, let reader = try reader(of: file.path) else { return false }
    // One that cannot be read to its end is replaced.
    do { return try file.content?.isEqual(to: reader, onRead: onRead) ?? (reader.byteCount == 0) } catch is ToolError {
      return false
    }
  }
}

extension DriveFile {
  /// The size; 0 as long as the list of the file's pieces is not stored.
  var knownByteCount: UInt64 { (try? content?.byteCount()) ?? 0 }
}
