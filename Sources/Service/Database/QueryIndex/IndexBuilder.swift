package import ByteCoding
import Corestore
package import Database
import Glibc
import Hyperbee
package import Hypercore
import IndexEncoder
import SystemPackage

/// Keeps the files of an index in a folder. Anybody may delete them at any time: open files stay readable, and the next
/// start makes anew what is missing or damaged. Use it on one thread.
///
/// New blocks become a run, and a run is merged with the one before when it has a third of its size. So there are few runs,
/// and each row is written a few times.
package final class IndexBuilder {
  package struct NoRoom: Error, CustomStringConvertible {
    package var description: String { "the disk has too little free space" }
  }

  /// A new run needs this many blocks. The ``IndexTip`` covers fewer.
  package var minimumBlockCount: UInt64 = 512
  package var maximumBatchByteCount = 16 << 20

  package private(set) var index = QueryIndex()
  private let folder: String
  private var cut: Cut?

  /// Loads the intact runs in the folder, and deletes the others.
  package init(folder: String) {
    self.folder = folder
    index = QueryIndex(folder: folder, verifiesAll: true)
    sweep()
  }

  /// Does the next piece of work.
  ///
  /// - Parameters:
  ///   - length: up to which the view is signed.
  ///   - applied: changes that need not be read from the log, the oldest first.
  /// - Returns: false when there was none.
  package func step(
    _ log: any ReadableLog, to length: UInt64, _ definition: Definition, cut: Cut = .none,
    applied: [AppliedChanges] = [],
    treeHash: (UInt64) throws -> Fixed32
  ) throws -> Bool {
    let isValid = try index.matches(definition, upTo: length, treeHash)
    // Runs from before a compaction still contain the values that it has erased.
    let isCutSince = exchange(&self.cut, with: cut) ?? cut != cut || cut.lacks(stateAt: index.length)
    if !isValid || isCutSince && !index.runs.isEmpty {
      index = QueryIndex()
    } else if index.runs.isEmpty, cut.state > 1 {
      index.runs = [try firstRun(of: Hyperbee(log).at(cut.state), definition, treeHash(cut.state))]
    } else if index.runs.count > 1, 3 * index.runs[0].byteCount >= index.runs[1].byteCount {
      try merge()
    } else if length >= index.length + minimumBlockCount {
      let batch = try nextBatch(of: Hyperbee(log), to: length, definition, applied, treeHash)
      let hash = try treeHash(batch.blocks.upperBound)
      index.runs.insert(try write(batch.blocks, batch.byteCount) { try batch.run(treeHash: hash, in: $0) }, at: 0)
    } else {
      return false
    }
    sweep()
    return true
  }

  /// Collects the rows after the last run: from the applied changes where they fit, and otherwise from the log.
  private func nextBatch(
    of bee: Hyperbee, to length: UInt64, _ definition: Definition, _ applied: [AppliedChanges],
    _ treeHash: (UInt64) throws -> Fixed32
  ) throws -> RowBatch {
    var batch = RowBatch(from: index.length, definition)
    for changes in applied where batch.byteCount < maximumBatchByteCount {
      let blocks = changes.list.blocks
      let isNeeded = batch.blocks.upperBound < blocks.upperBound && blocks.upperBound <= length
      guard isNeeded, try treeHash(blocks.upperBound) == changes.treeHash else { continue }
      try batch.read(bee, to: blocks.lowerBound, byteCount: maximumBatchByteCount)
      try batch.take(changes.list, byteCount: maximumBatchByteCount)
    }
    try batch.read(bee, to: length, byteCount: maximumBatchByteCount)
    return batch
  }

  /// Builds the first run of a compacted view from its tree, since the early blocks are gone.
  private func firstRun(of state: Hyperbee, _ definition: Definition, _ treeHash: Fixed32) throws -> Run {
    var entries = try state.range(KeyRange(lt: [DatabaseView.notePrefix]))
    let origin = Run.Origin(definition: definition.hash, blocks: 1..<state.version, treeHash: treeHash)
    return try write(origin.blocks, 300 * state.count()) {
      try Run(origin, in: $0) { try entries.next().map { try Row(put: $0, definition) } }
    }
  }

  private func merge() throws {
    // Merges in one pass all runs that would otherwise be merged pair by pair.
    var (count, size) = (1, index.runs[0].byteCount)
    while count < index.runs.count, 3 * size >= index.runs[count].byteCount {
      (count, size) = (count + 1, size + index.runs[count].byteCount)
    }
    let (runs, hasOlder) = (Array(index.runs[..<count]), count < index.runs.count)
    let (last, blocks) = (runs[0].origin, runs[count - 1].origin.blocks.lowerBound..<index.length)
    var rows = try RowScan(runs)
    let merged = try write(blocks, size) {
      try Run(Run.Origin(definition: last.definition, blocks: blocks, treeHash: last.treeHash), in: $0) {
        try rows.next(withDeleted: hasOlder)
      }
    }
    index.runs.replaceSubrange(..<count, with: [merged])
  }

  private func write(_ blocks: Range<UInt64>, _ byteCount: Int, _ make: (FileDescriptor) throws -> Run) throws -> Run {
    mkdir(folder, 0o700)
    guard Room.spare(folder) ?? .max > 2 * byteCount else { throw NoRoom() }
    let path = "\(folder)/\(Self.name(blocks))"
    unlink(path)
    do {
      return try make(
        FileDescriptor.open(
          path, .readWrite, options: [.create, .exclusiveCreate, .closeOnExec], permissions: .ownerReadWrite))
    } catch {
      unlink(path)
      throw error
    }
  }

  private static func name(_ blocks: Range<UInt64>) -> String { "\(blocks.lowerBound)-\(blocks.upperBound)" }

  private func sweep() {
    let used = index.runs.map { Self.name($0.origin.blocks) }
    for name in QueryIndex.fileNames(in: folder) where !used.contains(name) { unlink("\(folder)/\(name)") }
  }
}
