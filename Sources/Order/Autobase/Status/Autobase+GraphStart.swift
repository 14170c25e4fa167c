import AutobaseOrder
import ByteCoding
import Hyperbee

extension Autobase {
  /// The final state at this length of the system view.
  ///
  /// - Throws: `LogError.blockNotAvailable` if a required record is not stored, after a fast-forward.
  func graphStart(at length: UInt64, _ info: SystemInfo) throws -> GraphStart {
    try GraphStart(system.bee, at: length, info, indexers: info.members == 0 ? [key] : nil)
  }
}

extension GraphStart {
  init(_ system: Hyperbee, at length: UInt64, _ info: SystemInfo, indexers: [Fixed32]? = nil) throws {
    self.init(systemLength: length, indexers: indexers ?? info.indexers.map(\.key), heads: info.heads)
    for writer in writers where lengths[writer] == nil {
      lengths[writer] = try SystemView.member(writer, at: length, system)?.length ?? 0
    }
  }
}
