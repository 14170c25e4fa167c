import Corestore
import Hypercore
import Hyperdrive
import Models
import RegistryToolKit
import ToolKit

extension Drive {
  /// Those of some files that have contents of this version.
  func needed(_ all: [Corestore.OutsideFile]) throws -> [Corestore.OutsideFile] {
    guard !all.isEmpty else { return [] }
    let needed = try files().collect().compactMap { $0.entry.blob?.blocks }
    return all.filter { file in file.blocks.contains { blocks in needed.contains { $0.overlaps(blocks) } } }
  }

  /// Names the files that no longer have their contents.
  func warnOfLostFiles(of store: Corestore) throws {
    let lost = try needed(store.lostFiles(of: contents().key))
    for problem in lost.prefix(5).compactMap(\.problem) { Messages.warning(problem) }
    if lost.count > 5 {
      Messages.warning("the store also cannot use the contents of \(counted(lost.count - 5, "more file"))")
    }
    let folder = try store.fileFolder().path("")
    if lost.contains(where: { $0.condition == .damaged || $0.path.hasPrefix(folder) }) {
      Messages.hint(
        isOwn
          ? "\(here: "hc-drive import FOLDER DRIVE") repairs the drive from good copies of the files in FOLDER"
          : "\(here: "hc-drive get --peer KEY@ADDRESS DRIVE") fetches the damaged or missing files again")
    } else if !lost.isEmpty {
      Messages.hint(
        isOwn
          ? "if the files were only moved or have new timestamps, run "
            + "\(here: "hc-drive import --in-place FOLDER DRIVE") so that the store uses them again"
          : "if the files were only moved or have new timestamps, run "
            + "\(here: "hc-drive get --in-place DRIVE -o FOLDER") so that the store uses them "
            + "again; add --peer to download any files that are missing or changed")
    }
  }
}

extension OpenDrive {
  func contentStore() throws -> ContentStore {
    Heap.reusesLargeBuffers()
    return try ContentStore(drive, in: store)
  }

  func warnOfLostFiles() throws { try drive.warnOfLostFiles(of: store) }

  /// Whether large files may lie outside of the store alone. Not if other nodes count on its copy.
  func allowsInPlace(_ location: StoreLocation) throws -> Bool {
    guard try Pins(of: drive.log, in: store, directory: location.resolve().path).isHolder else { return true }
    Messages.note(
      "--in-place has no effect: the files are copied into the store, because "
        + "other nodes rely on this node to keep a copy of them")
    return false
  }

  /// The runs of a content's blocks that lie in files.
  func places(of content: Content) throws -> [FiledBlocks] {
    try content.places(in: store)
  }

  /// Whether an earlier download has left blocks in place in a folder into which files are now written without that.
  func wantsCopy(of file: BlockFile, in folder: String?) -> Bool {
    guard let folder else { return false }
    return !drive.isOwn && !file.isOwned && file.path.utf8.starts(with: (folder + "/").utf8)
  }

  /// Leaves a content to a file of the user that has the same bytes, and gives back the space that it took in the store.
  ///
  /// - Returns: false when the blocks do not fit into a file.
  func leave(_ content: Content, to path: String, _ stamp: FileStamp) throws -> Bool {
    let wasInDatabase = try places(of: content).isEmpty
    try store.deletesInPlace()
    guard try content.leave(to: path, stamp.blockStamp) else { return false }
    if wasInDatabase { try store.free([], of: drive.contents()) }
    return true
  }

  /// A reader that takes a damaged block for a missing one.
  func reader(of content: Content, _ range: Range<UInt64> = 0..<(.max)) throws -> ContentReader {
    var reader = try content.reader(range)
    // The store checks blocks in files itself.
    reader.checksBlocks = try content.blob.isBlockMap || places(of: content).map(\.blocks) != [content.blob.blocks]
    return reader
  }

  /// Gives the bytes of a file, or a part of them, and fetches what the store lacks or has damaged.
  func stream(_ file: DriveFile, _ part: Range<UInt64>? = nil, _ take: ([UInt8]) throws -> Void) throws {
    guard let content = try file.content else { return }
    func fetchAll() throws { if let failure = try LargeFiles([file], of: self).fetch().failure { throw failure } }
    if let part {
      try fetch(part, of: file)
      try version?.checkTree(of: self)
    } else {
      if try hasPeers && !content.isStored() { try fetchAll() }
      try version?.check([file], of: self)
    }
    do {
      var reader = try self.reader(of: content, part ?? 0 ..< .max)
      func write() throws { while let block = try reader.next() { try take(block) } }
      do { try write() } catch is LogError where hasPeers && (try? content.isStored()) == true {
        try forgetDamage(in: file)
        try fetchAll()
        try write()
      }
    } catch is LogError {
      try warnOfLostFiles()
      throw DriveError.contentMissing(file.path)
    }
  }
}

extension ToolError {
  /// The blocks of an encrypted drive are not the bytes of its files.
  static let encryptedInPlace = ToolError(
    .refused, "an encrypted drive cannot use files in place: it requires a copy of its files in the store",
    hint: "leave out --in-place")
}
