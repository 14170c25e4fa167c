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
  /// How many more blocks may be read.
  private var blocksLeft = 200_000

  init(_ name: String, _ query: Parameters) throws(Refusal) {
    self.name = name
    limit = try query.limit()
    end = min(try query.number("before") ?? .max, UInt64(Int64.max))
  }

  var step: Step { .look("history", look) }

  private func look(_ service: RegistryService) throws -> Look {
    // A block takes half as long as an entry of a list.
    let blockCount = service.share { work in
      defer { work = 0 }
      return min(2 * work, blocksLeft)
    }
    guard blockCount > 0 else { return .more(step) }
    let (found, end) = try service.node.view.database.changes(
      of: EntryCount.collection, .object([("name", .string(name))]), before: end, limit: limit - changes.count,
      reading: blockCount)
    var history = self
    history.end = end
    history.blocksLeft -= blockCount
    for change in found {
      let json = try change.json()
      history.changes.append(json)
      history.byteCount += json.utf8().count
    }
    let isFull =
      end == 0 || history.changes.count >= limit || history.byteCount >= RegistryView.maximumPageSize
      || history.blocksLeft == 0
    guard isFull else { return .more(history.step) }
    if history.changes.isEmpty, end == 0 {
      throw Refusal(.notFound, "NO_SUCH_ENTRY", "there is no entry \(name), and no change of it")
    }
    var object = JSONObject([("changes", .array(history.changes))])
    if end > 0 { object["next"] = .integer(Int64(end)) }
    return .done(.json(.object(object)))
  }
}
