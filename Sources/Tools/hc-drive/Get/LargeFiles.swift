import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import Models
import SystemPackage
import ToolKit

/// Fetches files, the large ones past the database: into the store's folder of files, or in place into the target.
///
/// Each arrives in a part, so that a cut download continues. It is on disk before it gets its name, and has that before
/// the store hears of it. A run that is killed in between leaves a file that the next one recognizes by its hashes.
final class LargeFiles {
  /// What the target has of a file.
  enum State {
    /// The file, in which the store has left the blocks.
    case there
    /// A part with the blocks, to which the store must follow.
    case arrived(Part)
    /// A part with a copy of what the store has.
    case copied(Part)
  }

  private let files: [DriveFile]
  private let open: OpenDrive
  private let log: Hypercore
  private let folder: FileFolder
  private let target: FolderTarget?
  private var lock: LogLock?
  private var expected: [(file: DriveFile, arrival: Arrivals.File)] = []
  private var arrivals: Arrivals?
  private var states: [DrivePath: State] = [:]
  private var progress = Progress("compared", unit: .bytes)

  private static func name(_ log: Hypercore) -> String { log.key.description.prefix(8) + "-" }

  /// Decides where each file arrives, and refuses if there is no room.
  ///
  /// - Parameter freed: the bytes that are removed from the target before files are written.
  init(
    _ files: [DriveFile], of open: OpenDrive, into target: FolderTarget? = nil, inPlace: Bool = false, freed: UInt64 = 0
  ) throws {
    (self.files, self.open, self.target) = (files, open, target)
    (log, folder) = (try open.drive.contents(), try open.store.fileFolder())
    var large = try open.store.isReadOnly ? [] : files.compactMap { file in try file.content.map { (file, $0) } }
    large = large.filter { $1.fitsFiles && $1.blob.byteLength >= FileSize.ownFile }
    if !open.store.isReadOnly {
      Room(store: folder.store).makeReserve()
      // Readers of what is complete need not wait for each other.
      if try large.contains(where: { try inPlace || needsCopy($1) })
        || log.filedBlocks().contains(where: { $0.file.stamp == nil })
        || folder.names().contains(where: { $0.hasPrefix(FileFolder.partPrefix(log)) })
      {
        lock = try LogLock(waitingFor: log.key, in: folder.store, onWait: Waiting.forDrive)
        try removeOutdatedParts()
      }
    }
    var room = DownloadRoom(store: folder.store, target: target)
    var (stored, end) = ([(DriveFile, Content)](), UInt64(0))
    // Files can share their blocks, which lie in one file only.
    for (file, content) in large.sorted(by: { $0.1.blob.blockOffset < $1.1.blob.blockOffset })
    where content.blob.blockOffset >= end {
      if inPlace, content.blob.byteLength >= FileSize.large, FolderTarget.problem(file.path) == nil {
        try expectInPlace(file, content, &room)
      } else if try needsCopy(content) {
        stored.append((file, content))
        room.addToStore(
          content.blob.byteLength - min(content.blob.byteLength, Room.taken(by: folder.path(content.partName))))
      } else {
        continue
      }
      end = content.blob.blocks.upperBound
    }
    let placed = Set(stored.map(\.1.blob) + expected.map(\.arrival.content.blob))
    let others = try files.compactMap { try $0.content }.filter { try !placed.contains($0.blob) && !$0.isStored() }
    if open.hasPeers { room.addToStore(try open.missingByteCount(others)) }
    for file in files where try states[file.path] == nil && (open.hasPeers || file.content?.isStored() == true) {
      try room.add(file)
    }
    let copies = try room.check(freed: freed)
    for (file, content) in stored { try expectInStore(file, content, copies: copies) }
  }

  deinit { try? arrivals?.end() }

  // MARK: Deciding

  /// Gives up parts of files that this version does not have.
  private func removeOutdatedParts() throws {
    let parts = try log.filedBlocks().filter { $0.file.stamp == nil }.map(\.blocks)
    if !parts.isEmpty, let unused = try? open.drive.unusedBlocks() {
      let outdated = parts.filter { part in unused.contains { $0.overlaps(part) } }
      if !outdated.isEmpty { try open.store.write { for blocks in outdated { try log.clear(blocks) } } }
    }
    try open.store.removeUnusedFiles { $0.hasPrefix(FileFolder.partPrefix(log)) }
  }

  /// Whether the store lacks a content, or has it only in a part, or only in the folder that the user takes for a copy.
  private func needsCopy(_ content: Content) throws -> Bool {
    guard try content.isStored() else { return open.hasPeers }
    return try open.places(of: content).contains {
      $0.file.stamp == nil || open.wantsCopy(of: $0.file, in: target?.fullPath)
    }
  }

  /// A part as near to the file as there are folders, and so on its disk.
  private func part(for file: DriveFile, _ content: Content, isTemporary: Bool) throws -> Part? {
    guard let target, FolderTarget.problem(file.path) == nil, var place = try target.approach(file.path.folder)?.path
    else { return nil }
    // Other threads open it by its whole path.
    while place != .root, target.fullPath.utf8.count + place.bytes.count > DrivePath.byteLimit - 64 {
      place = place.folder
    }
    let name = "\(Self.name(log))\(content.blob.blockOffset)\(isTemporary ? "-copy" : "")"
    return Part(for: file, named: name, in: place, of: target, isTemporary: isTemporary)
  }

  private func expectInPlace(_ file: DriveFile, _ content: Content, _ room: inout DownloadRoom) throws {
    // Size and time do not show that a disk has changed a byte.
    if try target?.has(file, onRead: didRead) == true, try leave(file) {
      states[file.path] = .there
      return
    }
    guard try open.hasPeers || content.isStored(), let part = try part(for: file, content, isTemporary: false),
      let home = content.place(in: part.fullPath)
    else { return }
    let size = content.blob.byteLength
    room.addInPlace(size - min(size, Room.taken(by: part.fullPath)))
    states[file.path] = .arrived(part)
    expected.append((file, Arrivals.File(content, home: home, copy: nil) { try part.reserve(size) }))
  }

  private func expectInStore(_ file: DriveFile, _ content: Content, copies: Bool) throws {
    let (name, size) = (content.partName, content.blob.byteLength)
    guard var home = content.place(in: "") else { return }
    home.file = folder.file(name, home.file.blockByteCount)
    let copy = try copies && !content.isStored() ? part(for: file, content, isTemporary: true) : nil
    states[file.path] = copy.map { .copied($0) }
    let arrival = Arrivals.File(content, home: home, copy: copy?.fullPath) { [folder] in
      try folder.reservePart(name, size)
      try copy?.reserve(size)
    }
    expected.append((file, arrival))
  }

  private func didRead(_ byteCount: Int) { progress.advance(by: UInt64(byteCount)) }

  // MARK: Fetching

  /// Fetches what is missing of all files. Those that are complete are kept even if others are not.
  ///
  /// - Returns: why some are not, and the files of which the store has damaged blocks.
  func fetch() throws -> (failure: ToolError?, damaged: [DriveFile]) {
    if !expected.isEmpty { arrivals = try Arrivals(expected.map(\.arrival), of: log, in: open.store, onRead: didRead) }
    var failure: ToolError?
    do { try open.fetch(files) { [arrivals] in arrivals?.failure } } catch let error as ToolError {
      guard error.status == .negative || error.status == .temporary else { throw error }
      failure = error
    }
    guard let arrivals else { return (failure, []) }
    try arrivals.end()
    var (complete, damaged) = ([(Arrivals.File, Fixed32)](), [DriveFile]())
    for (file, arrival) in expected {
      let state = states.removeValue(forKey: file.path)
      guard try arrival.content.isStored() else { continue }
      do {
        guard case .complete(let hash) = try arrivals.complete(arrival, onRead: didRead) else { continue }
        states[file.path] = state
        if let hash { complete.append((arrival, hash)) }
      } catch is LogError { damaged.append(file) }
    }
    try arrivals.end()
    expected = []
    try keep(complete)
    try open.store.removeUnusedFiles { $0.hasPrefix(FileFolder.partPrefix(log)) }
    return (failure, damaged)
  }

  /// Makes parts of the store files of its folder.
  private func keep(_ complete: [(Arrivals.File, Fixed32)]) throws {
    guard !complete.isEmpty else { return }
    for (arrival, _) in complete { try folder.syncPart(arrival.content.partName) }
    try open.store.write {
      for (arrival, hash) in complete {
        try folder.admit(arrival.content.partName, as: hash)
        let file = folder.file(
          hash, byteCount: arrival.content.blob.byteLength, blockByteCount: arrival.home.file.blockByteCount)
        try log.leave(FiledBlocks(arrival.home.blocks, in: file))
      }
      try folder.sync()
    }
  }

  // MARK: Writing

  func take(_ file: DriveFile) -> State? { states.removeValue(forKey: file.path) }

  /// Lets the store use a file of the target that has the content, once it is on disk with its name.
  ///
  /// - Returns: false when the blocks do not fit into a file.
  @discardableResult
  func leave(_ file: DriveFile) throws -> Bool {
    guard let target, let content = try file.content, let reader = try target.reader(of: file.path) else {
      return false
    }
    try reader.sync()
    target.willSync(file.path)
    try target.sync()
    return try open.leave(content, to: target.fullPath + file.path.description, reader.stamp)
  }
}
