import Autobase
public import AutobaseClassic
import ByteCoding
import Hyperbee
import Hypercore
public import HypercoreArchive
import StoreToolKit
import ToolKit

extension ArchivedLog: CausalLog {}

extension ArchivedLog: GappedLog {
  package func firstCandidate(in range: Range<UInt64>) -> UInt64? { firstStored(in: range) }
}

/// The logs of archives. That of a whole store also has drives, and the logs of its writers may lack their beginning.
struct ArchivedLogs {
  private(set) var logs: [ArchivedLog]
  private(set) var start: SignedStart?
  /// Nil without a system core.
  private var members: [Fixed32: Member]?

  /// - Parameter findsBase: whether to look for the state and the writers of a base.
  init(_ paths: [String], findsBase: Bool) throws {
    logs = try paths.flatMap { path in
      try OutputGuard.willRead(path)
      return try ArchiveFile(path: path).logs
    }
    func partial(areViews: Bool) -> [PartialLog] {
      logs.filter { $0.isView == areViews }.sorted { $0.length > $1.length }.map {
        PartialLog($0, key: $0.key, length: $0.length, node: $0.nodeOfGap)
      }
    }
    do {
      guard findsBase,
        let found = try SignedStart.find(views: partial(areViews: true), writers: partial(areViews: false))
      else { return }
      (members, start) = (found.members, found.start)
    } catch LogError.blockNotAvailable { throw ToolError.startIsMissing }
    logs = logs.filter { log in
      if log.isView { return start == nil }
      return log.length == 0 || members?[log.key] != nil
        || (try? OplogMessage(decoding: log.block(at: 0)))?.digest != nil
    }
  }

  /// Whether a node has no need of a block, since its writer was removed before.
  func mayLack(_ seq: UInt64, of writer: Fixed32) -> Bool {
    members?[writer].map { $0.isRemoved && seq >= $0.length } ?? false
  }
}

extension ArchivedLog {
  /// The sections are in ascending order, so a binary search finds the first one that ends within or after the range.
  fileprivate func firstStored(in range: Range<UInt64>) -> UInt64? {
    var rest = stored[...]
    while rest.count > 1 {
      let middle = rest.startIndex + rest.count / 2
      rest = rest[middle - 1].upperBound > range.lowerBound ? rest[..<middle] : rest[middle...]
    }
    return rest.first.flatMap { $0.overlaps(range) ? max($0.lowerBound, range.lowerBound) : nil }
  }

  fileprivate var isView: Bool { head.manifest.map(ViewIdentity.isOfView) == true }
}
