import Autobase
import CompactEncoding
import HTTP
import HyperDB
import Hypercore
import JSON
import Registry
import RegistryNode

/// Answers `GET /COLLECTION/KEY/history`: the changes of one record, the newest first, like the lines of
/// `hdb-view history --json`.
///
/// Each time slice reads a limited number of blocks. After many slices, the answer ends with a cursor.
struct RecordHistory: Sendable {
  private let form: RecordForm
  private let key: Value
  private let limit: Int
  private let consistency: Consistency
  private let withVersions: Bool
  private var end: UInt64
  private var changes: [JSON] = []
  private var byteCount = 0
  /// How many more blocks may be read.
  private var blocksLeft = 200_000
  /// The most changes of one time slice, since each needs a search for its writer.
  private static let sliceCount = 50

  init(_ form: RecordForm, key: Value, _ query: Parameters, _ consistency: Consistency) throws(Refusal) {
    (self.form, self.key, self.consistency) = (form, key, consistency)
    (limit, withVersions) = (try query.limit(), try query.flag("versions"))
    end = min(try query.number("before") ?? .max, UInt64(Int64.max))
  }

  var step: Step { .look("http-history", look) }

  private func look(_ service: RegistryService) throws -> Look {
    // A block takes half as long as a record of a list.
    let blockCount = service.share { work in
      defer { work = 0 }
      return min(2 * work, blocksLeft)
    }
    guard blockCount > 0 else { return .more(step) }
    let records = try service.records(consistency)
    let view = try service.node.base.view(RegistryView.name)
    var extras = ChangeIterator.Extras(past: view.past)
    if withVersions { extras.addVersions(in: records.bee, of: key["name"].string) }
    let (found, end) = try records.database().changes(
      of: form.collection.fullName, key, before: end, limit: min(limit - changes.count, Self.sliceCount),
      reading: blockCount, extras)
    var history = self
    history.end = end
    history.blocksLeft -= blockCount
    for json in try service.node.jsonWithWriters(found, in: records.definition()) {
      history.changes.append(json)
      history.byteCount += json.utf8().count
    }
    let isFull =
      end == 0 || history.changes.count >= limit || history.byteCount >= RecordScan.maximumPageSize
      || history.blocksLeft == 0
    guard isFull else { return .more(history.step) }
    if history.changes.isEmpty, end == 0 {
      throw Refusal(
        .notFound, form.missingCode, "there is no \(form.name(key)), and the history contains no change to that record")
    }
    var object = JSONObject([("changes", .array(history.changes))])
    if end > 0 { object["next"] = .integer(Int64(end)) }
    if view.cut.start > 0 { object["historyStart"] = .integer(Int64(view.cut.start)) }
    return .done(.json(.object(object)))
  }
}
