import Basics
package import ByteCoding
package import Database
import Hyperbee
package import Hypercore

/// Loads an index from its folder, without writing to it.
extension QueryIndex {
  /// Chains the readable runs that cover the view from its first block on, up to a length.
  init(folder: String, upTo end: UInt64 = .max, verifiesAll: Bool) {
    self.init()
    let found = Self.fileNames(in: folder).compactMap { try? Run(path: "\(folder)/\($0)", verifiesAll: verifiesAll) }
      .filter { !$0.origin.blocks.isEmpty && $0.origin.blocks.upperBound <= end }
    while let next = found.filter({ $0.origin.blocks.lowerBound == length }).max(by: {
      $0.origin.blocks.count < $1.origin.blocks.count
    }) {
      runs.insert(next, at: 0)
    }
  }

  /// The index of a view, from the files that another process keeps.
  ///
  /// - Returns: nil if the files are missing, too far behind, or of another history or schema.
  package static func load(
    from folder: String, for view: DatabaseView, cut: Cut, treeHash: (UInt64) throws -> Fixed32
  ) throws -> QueryIndex? {
    let length = view.bee.version
    let index = QueryIndex(folder: folder, upTo: length, verifiesAll: false)
    guard !cut.lacks(stateAt: index.length), try index.matches(view.definition(), upTo: length, treeHash) else {
      return nil
    }
    var tip = IndexTip()
    return try tip.complete(index, to: length, of: view, treeHash: treeHash)
  }

  /// Whether every run is intact, and was made from this history of the view with this schema.
  func matches(_ definition: Definition, upTo length: UInt64, _ treeHash: (UInt64) throws -> Fixed32) rethrows -> Bool {
    try runs.allSatisfy { run in
      let origin = run.origin
      guard !run.isDamaged, origin.definition == definition.hash, origin.blocks.upperBound <= length else {
        return false
      }
      do { return try treeHash(origin.blocks.upperBound) == origin.treeHash } catch MerkleError.missingNode {
        // The run ends before the cut of a compaction that has dropped its hashes.
        return false
      }
    }
  }

  /// The names of the form `START-END`. Other files in the folder are left alone.
  static func fileNames(in folder: String) -> [String] {
    (Folder.names(in: folder) ?? []).filter { name in
      let parts = name.split(separator: "-")
      return parts.count == 2 && parts.allSatisfy { UInt64($0) != nil }
    }
  }
}
