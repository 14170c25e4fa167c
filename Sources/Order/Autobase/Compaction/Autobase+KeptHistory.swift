package import ByteCoding
import Hypercore

extension Autobase {
  /// The final entries of each current and former member that come after the cuts of the views, whether stored or not.
  ///
  /// - Returns: nil while blocks of the views are missing, since the base may yet adopt the cuts of its peers.
  package func keptHistory() throws -> [(key: Fixed32, blocks: Range<UInt64>)]? {
    guard !isFastForwarding, allViews.allSatisfy({ $0.storage.missingRange == nil }) else { return nil }
    let start = try firstKeptState()
    return try system.allMembers(at: indexedLength).map { key, member in
      (key, try min(system.member(key, at: start)?.length ?? 0, member.length)..<member.length)
    }
  }

  /// The length of the system view at the ``FinalPoint`` of the cuts; 0 without any. A ``CutAdoption`` cuts no writer's
  /// log, and only the views that lack blocks.
  private func firstKeptState() throws -> UInt64 {
    var start = system.view.cut.state
    if start > 0 {
      let later = stride(from: start + 1, to: indexedLength, by: 1)
      start = try later.first { try SystemView.info(at: $0, system.bee) != nil } ?? indexedLength
    }
    var search = BatchSearch(self)
    guard let first = userViews.first?.cut.start, first > 0, try search.batch(ofBlock: first - 1) != nil else {
      return start
    }
    return max(start, search.place)
  }
}
