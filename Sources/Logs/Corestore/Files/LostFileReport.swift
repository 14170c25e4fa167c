import Basics
package import Hypercore

/// Names each file once, when a server finds that it no longer has its blocks.
package struct LostFileReport {
  private var told: Set<String> = []

  package init() {}

  package mutating func newProblems(of log: Hypercore, in store: Corestore) -> [String] {
    ((try? store.lostFiles(of: log.key)) ?? []).compactMap(\.problem).filter { told.insert($0).inserted }
  }
}

extension Corestore.OutsideFile {
  /// Why the file does not have the blocks that the store needs of it, in one line; nil when it seems to have them.
  package var problem: String? {
    switch condition {
    case .sound: nil
    case .missing:
      "the file \(SafeText.line(path)) cannot be found; the store kept "
        + "blocks in that file, so those blocks are now missing"
    case .changed:
      "\(SafeText.line(path)) has changed, so the blocks that the store kept in this file are treated as missing"
    case .damaged: "\(SafeText.line(path)) does not match the hashes in the log"
    }
  }
}
