import AutobaseOrder
import ByteCoding

extension Autobase {
  /// The final state at this length of the system view.
  ///
  /// - Throws: `LogError.blockNotAvailable` if a required record is not stored, after a fast-forward.
  func graphStart(at length: UInt64, _ info: SystemInfo) throws -> GraphStart {
    var start = GraphStart(
      systemLength: length, indexers: info.members == 0 ? [key] : info.indexers.map(\.key), heads: info.heads)
    for writer in start.writers where start.lengths[writer] == nil {
      start.lengths[writer] = try system.member(writer, at: length)?.length ?? 0
    }
    return start
  }
}
