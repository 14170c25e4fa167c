public import JSON
import RegistryCalls
import RegistryClient

extension Records {
  /// The signed changes of the collection, in their order. The sequence waits for more until its task is cancelled.
  ///
  /// - Parameter position: that of the last change that the program has handled, from any node. "0" is the beginning, and nil
  ///   is now.
  public func changes(after position: String? = nil) async throws -> Changes {
    if let position { return Changes(records: self, position: position) }
    // A position that is too early only shows more changes, so it needs no confirmation.
    let reply = try await database.readEvenIfUnconfirmed("list-\(name)", ["since": "now"])
    return Changes(records: self, position: reply["next"]?["since"]?.string ?? "")
  }

  public struct Change: Sendable {
    public enum Kind: Sendable {
      case put(Record)
      case delete(key: JSON)
      /// The history before the position is compacted, or was replaced by a restore. Forget all records: each one that exists follows.
      case reset
    }

    public let kind: Kind
    /// Where to go on after this change.
    public let position: String
    /// Whether a new index or a compaction has put the record again, with the value that it had.
    public let isUnchanged: Bool
  }

  public struct Changes: AsyncSequence, Sendable {
    let records: Records
    /// Where the sequence begins.
    public let position: String
    var keyPrefix: String?

    /// Only the changes of records whose key begins with this text, in its first field.
    public func keys(startingWith prefix: String) -> Changes {
      Changes(records: records, position: position, keyPrefix: prefix)
    }

    public func makeAsyncIterator() -> Iterator {
      var request = JSONObject([("since", .string(position))])
      request["prefix"] = keyPrefix.map { .string($0) }
      return Iterator(records: records, request: .object(request))
    }

    public struct Iterator: AsyncIteratorProtocol {
      let records: Records
      var request: JSON
      var page: ArraySlice<JSON> = []

      public mutating func next() async throws -> Change? {
        try Task.checkCancellation()
        let isFresh = records.database.options.consistency == .fresh
        while page.isEmpty {
          let reply = try await records.database.read("list-\(records.name)", request, isFresh ? .fresh : .local)
          (page, request) = ((reply["changes"]?.array ?? [])[...], reply["next"] ?? .null)
        }
        let change = page.removeFirst()
        let value = change["value"] ?? .null
        let kind: Change.Kind =
          switch change["op"]?.string {
          case "put": .put(try await records.withShape { try $0.value(value) })
          case "del": .delete(key: value)
          default: .reset
          }
        return Change(kind: kind, position: change["position"]?.string ?? "", isUnchanged: change["unchanged"] == true)
      }
    }
  }
}
