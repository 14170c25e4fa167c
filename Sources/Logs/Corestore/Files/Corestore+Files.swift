public import ByteCoding
public import Hypercore
import HypercoreCrypto

/// What users of a store know of blocks that lie in files.
extension Corestore {
  /// Writes blocks of a log that arrive from now on into a file. Other connections do not.
  package func receive(with receiver: any BlockTaker, of log: Hypercore) throws {
    guard let storage = context.storage as? SQLiteStorage,
      let record = try context.read({ try storage.core(discoveryKey: log.discoveryKey) })
    else { throw StoreError.unknownCore(discoveryKey: log.discoveryKey) }
    storage.files.receivers.append((record.area, receiver))
  }

  /// Ends the use of all files that wait for blocks.
  package func endReceiving() {
    guard let storage = context.storage as? SQLiteStorage else { return }
    storage.files.receivers = []
    storage.files.arrived = [:]
  }

  package func endReceiving(with receiver: some BlockTaker & AnyObject) {
    guard let storage = context.storage as? SQLiteStorage else { return }
    storage.files.receivers.removeAll { $0.receiver as AnyObject === receiver }
    storage.files.arrived = [:]
  }

  /// A file that has blocks of a log which are not in the store.
  public struct OutsideFile: Sendable, Hashable {
    /// The absolute path.
    public let path: String
    /// The blocks.
    public fileprivate(set) var blocks: [Range<UInt64>]
    /// The number of bytes in them.
    public fileprivate(set) var byteCount: UInt64
    /// Whether it still seems to have them.
    public let condition: BlockFile.Condition
  }

  /// The files outside of the store that have blocks of a log, in the order of the blocks.
  public func outsideFiles(of key: Fixed32) throws -> [OutsideFile] { try files(of: key) { !$0.isOwned } }

  /// The files that should have blocks of a log and do not, those of the store's own folder too.
  package func lostFiles(of key: Fixed32) throws -> [OutsideFile] {
    try files(of: key) { !$0.isOwned || $0.stamp != nil }.filter { $0.condition != .sound }
  }

  private func files(of key: Fixed32, where isWanted: (BlockFile) -> Bool) throws -> [OutsideFile] {
    guard let storage = context.storage as? SQLiteStorage else { return [] }
    return try read {
      guard let table = try storage.fileTable(), let record = try storage.core(discoveryKey: discoveryKey(of: key))
      else { return [] }
      var (files, positions) = ([OutsideFile](), [BlockFile: Int]())
      for place in try storage.filedBlocks(in: record.area) where isWanted(place.file) {
        let position = positions[place.file] ?? files.count
        if position == files.count {
          positions[place.file] = position
          let condition = table.damaged.contains(place.file.path) ? .damaged : place.file.condition
          if place.file.isOwned, condition == .missing || condition == .changed {
            storage.requestRepair(of: place.blocks.lowerBound, in: key)
          }
          files.append(OutsideFile(path: place.file.path, blocks: [], byteCount: 0, condition: condition))
        }
        let end = place.offset(of: place.blocks.upperBound)
        files[position].blocks.append(place.blocks)
        files[position].byteCount += min(end, place.file.stamp?.byteCount ?? end) - min(place.offset, end)
      }
      return files
    }
  }

  /// The runs of blocks in files that overlap a range of a log, each as a whole.
  package func places(of blocks: Range<UInt64>, in log: Hypercore) throws -> [FiledBlocks] {
    guard let storage = context.storage as? SQLiteStorage else { return [] }
    return try read {
      guard let table = try storage.fileTable(), let record = try storage.core(discoveryKey: log.discoveryKey)
      else { return [] }
      return try table.places(blocks, in: record.area)
    }
  }

  /// The paths of the files outside of the store that have blocks of logs which it writes. No peer need have them.
  package func onlyCopies() throws -> [String] {
    guard let storage = context.storage as? SQLiteStorage else { return [] }
    return try read {
      try storage.cores().filter { $0.publicKey != nil }.flatMap { record in
        try storage.filedBlocks(in: record.area).filter { place in
          guard !place.file.isOwned, let leaf = try storage.node(2 * place.blocks.lowerBound, in: record.area) else {
            return false
          }
          // A file that was only touched is found again by its contents.
          var (touched, reader) = (place, BlockReader())
          touched.file.stamp = nil
          if case .block = reader.read(leaf, in: touched) { return true }
          return place.file.condition == .sound
        }.map(\.file.path)
      }
    }
  }

  /// The paths of all files that have blocks, those that still arrive too.
  package func pathsOfFiles() throws -> Set<String> {
    try read { try (context.storage as? SQLiteStorage)?.fileTable()?.paths() ?? [] }
  }

  /// The store's folder of files, which need not exist yet.
  package func fileFolder() throws(StoreError) -> FileFolder {
    guard let storage = context.storage as? SQLiteStorage else {
      throw .system(path: "memory", operation: "keep files in", detail: "a store in memory has no folder")
    }
    return FileFolder(store: String(storage.database.fullPath.dropLast(SQLiteStorage.fileName.count + 1)))
  }

  /// Deletes what killed commands have left in the folder of files: complete files and chosen parts without blocks.
  package func removeUnusedFiles(andParts isAbandoned: (String) -> Bool) throws {
    guard let storage = context.storage as? SQLiteStorage else { return }
    let folder = try fileFolder()
    let names = try folder.names().filter { folder.isComplete($0) || isAbandoned($0) }
    guard !names.isEmpty else { return }
    let unused = try Set(names.map(folder.path)).subtracting(pathsOfFiles())
    if !unused.isEmpty { try storage.removeFiles(unused) }
  }
}
