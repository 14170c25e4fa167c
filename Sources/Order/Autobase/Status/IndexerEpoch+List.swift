public import ByteCoding
import Hyperbee
public import Hypercore

extension IndexerEpoch {
  /// The sets of indexers that a base has had, from the beginning to the end of its system view's log.
  ///
  /// - Parameter bootstrap: the key of the base.
  /// - Returns: nil if the log is not a system view, or ends within the blocks of one node.
  /// - Throws: `LogError.blockNotAvailable` if a block after the header is not stored.
  public static func list(system log: any ReadableLog, bootstrap: Fixed32) throws -> [IndexerEpoch]? {
    guard log.length > 1, try Hyperbee.holdsTree(log) else { return nil }
    let bee = Hyperbee(log)
    guard let info = try SystemView.info(at: log.length, bee) else { return nil }
    return try list(bee, length: log.length, info, from: 0, bootstrap: bootstrap)
  }

  /// Does the same for the state with this length and info. Reads the blocks one by one, newest first.
  ///
  /// - Parameter start: length of the system view at which the first set is already in effect.
  static func list(
    _ bee: Hyperbee, length: UInt64, _ info: SystemInfo, from start: UInt64, bootstrap: Fixed32
  ) throws -> [IndexerEpoch] {
    func indexers(_ info: SystemInfo) -> [Fixed32] { info.members == 0 ? [bootstrap] : info.indexers.map(\.key) }
    var epochs = [IndexerEpoch(indexers: indexers(info))]
    // The state after the one being examined.
    var next = info
    var length = length
    while length > start {
      length -= 1
      // Block 0 is the header.
      let info = length < 2 ? length == start ? SystemInfo() : nil : try SystemView.info(at: length, bee)
      guard let info else { continue }
      if indexers(info) != epochs[epochs.count - 1].indexers, let end = next.heads.last {
        epochs.append(IndexerEpoch(indexers: indexers(info), end: end, heads: next.heads))
      }
      next = info
    }
    return epochs.reversed()
  }
}

extension Autobase {
  /// The sets of indexers that the base has had, according to the system view.
  ///
  /// - Parameter start: length of the system view at which the first set is already in effect.
  /// - Throws: `LogError.blockNotAvailable` with the index of the last missing block of the system view after `start`.
  public func indexerEpochs(from start: UInt64 = 0) throws -> [IndexerEpoch] {
    try IndexerEpoch.list(system.bee, length: indexedLength, indexedInfo, from: start, bootstrap: key)
  }
}
