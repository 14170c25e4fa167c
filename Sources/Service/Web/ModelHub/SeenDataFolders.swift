import Synchronization
import Transport

/// The stores and repositories of snapshots that clients have shown in their uploads.
///
/// A client asks about its files in batches, and commits only those that no answer has left out. So the file that shows a
/// store is seldom in the same request as the other files of that store.
final class SeenDataFolders: Sendable {
  private struct Sighting: Hashable {
    let model: String
    let sender: Uploads.Sender
    let folder: [String]
  }

  private static let maximumCount = 1_000
  private let lifetime: UInt64
  private let endTimes = Mutex([Sighting: UInt64]())

  /// - Parameter lifetime: how many milliseconds a folder is remembered.
  init(lifetime: UInt64) { self.lifetime = lifetime }

  /// Remembers the folders that a request shows, and returns them with those of earlier requests.
  func all(adding shown: [[String]], in model: String, from sender: Uploads.Sender) -> Set<[String]> {
    let now = TransportLoop.now
    return endTimes.withLock { endTimes in
      for folder in shown { endTimes[Sighting(model: model, sender: sender, folder: folder)] = now + lifetime }
      let newest = endTimes.filter { $0.value > now }.sorted { $0.value > $1.value }.prefix(Self.maximumCount)
      endTimes = Dictionary(uniqueKeysWithValues: newest.map { ($0.key, $0.value) })
      return Set(shown + endTimes.keys.filter { $0.model == model && $0.sender == sender }.map(\.folder))
    }
  }
}
