import CompactEncoding
import HTTP
import HyperDB
import JSON
import Registry
import RegistryNode

/// Answers `GET /entries/NAME/history`: the changes of one entry, the newest first, like the lines of
/// `hdb-view history --json`.
///
/// One look reads a limited number of blocks. More looks follow, and after many of them the answer says where to
/// continue.
struct EntryHistory: Sendable {
  private let name: String
  private let limit: Int
  private var end: UInt64
  private var changes: [JSON] = []
  private var byteCount = 0
  private var lookCount = 0

  private static let blockCount = 5_000
  private static let maximumLookCount = 40

  init(_ name: String, _ query: Parameters) throws(Refusal) {
    self.name = name
    limit = try query.limit()
    end = min(try query.number("before") ?? .max, UInt64(Int64.max))
  }

  var step: Step { .look("history", look) }

  private func look(_ service: RegistryService) throws -> Look {
    let (found, end) = try service.node.view.database.changes(
      of: EntryCount.collection, .object([("name", .string(name))]), before: end, limit: limit - changes.count,
      reading: Self.blockCount)
    var history = self
    history.end = end
    history.lookCount += 1
    for change in found {
      let json = try change.json()
      history.changes.append(json)
      history.byteCount += json.utf8().count
    }
    let isFull =
      end == 0 || history.changes.count >= limit || history.byteCount >= RegistryView.maximumPageSize
      || history.lookCount == Self.maximumLookCount
    guard isFull else { return .more(history.step) }
    if history.changes.isEmpty, end == 0 {
      throw Refusal(.notFound, "NO_SUCH_ENTRY", "there is no entry \(name), and no change of it")
    }
    var object = JSONObject([("changes", .array(history.changes))])
    if end > 0 { object["next"] = .integer(Int64(end)) }
    return .done(.json(.object(object)))
  }
}
