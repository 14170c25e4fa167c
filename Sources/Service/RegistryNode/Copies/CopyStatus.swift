import ByteCoding
package import JSON
import Registry

/// What a running node knows of the copies of versions.
package struct CopyStatus: Sendable {
  package var versionCount = 0
  /// The versions of which this node has all files.
  package var keptCount = 0
  /// The finished versions that fewer members have than a majority.
  package var shortCount = 0
  package var waits: [NodeWait] = []

  init(_ catalogue: Catalogue, _ stock: Stock, _ holders: Holders?, failure: String?) {
    (versionCount, keptCount) = (catalogue.items.count, stock.keptVersions.count)
    let short = catalogue.items.values.compactMap { item in
      item.standing.isFinished && holders?.isShort(item.standing) == true
        ? (holders?.count(item.standing) ?? 0, item.key) : nil
    }
    shortCount = short.count
    func others(_ count: Int) -> String { count > 1 ? ", and \(count - 1) more" : "" }
    if let (count, key) = short.min(by: <), let holders {
      let advice = "members keep one if they run with --drives and have room"
      waits.append(
        NodeWait(
          .copies,
          "more copies of \(key.text), which has \(count) of \(holders.needed)\(others(short.count)): \(advice)"))
    }
    // A drive that no peer has is no reason to wait.
    let open = stock.queue.unfinished.compactMap { task -> String? in
      switch stock.queue[task.goal].state {
      case .failed(let cause): "\(task.text), but \(cause)"
      case .lacking where task.goal != .head(task.drive): task.text
      default: nil
      }
    }
    if let first = open.first { waits.append(NodeWait(.files, "the files of " + first + others(open.count))) }
    if let failure { waits.append(NodeWait(.files, "a turn to keep files: \(failure)")) }
  }

  init?(_ json: JSON?) {
    guard let json, let count = json["versions"]?.integer else { return nil }
    (versionCount, keptCount, shortCount) = (
      Int(count), Int(json["kept"]?.integer ?? 0), Int(json["short"]?.integer ?? 0)
    )
    waits = (json["waiting"]?.array ?? []).map { NodeWait($0["reason"]?.string ?? "", $0["text"]?.string ?? "") }
  }

  private var members: [(String, JSON)] {
    [("versions", versionCount), ("kept", keptCount), ("short", shortCount)].map { ($0, .integer(Int64($1))) }
  }

  package var counts: JSON { .object(JSONObject(members)) }
  package var json: JSON { .object(JSONObject(members + [("waiting", .array(waits.map { $0.json { "\($0)" } }))])) }
}

/// The reply to `hold-version` (docs/formats/models.md §4).
package struct HoldReply: Sendable, Equatable {
  package let moved: UInt64
  package let needed: Int
  package let holders: [String]
  package let lacking: [String]
  package let obstacle: String?
  /// Whether the model has no other unfinished version. Earlier releases do not say.
  var isAlone = false

  package var isEnough: Bool { holders.count >= needed }

  /// - Parameter milliseconds: how long the node may wait for enough copies before it replies.
  package static func request(_ id: VersionID, waiting milliseconds: UInt64) -> [UInt8] {
    Writer.bytes {
      $0.buffer(id.bytes)
      $0.uint(milliseconds)
    }
  }

  var json: JSON {
    [
      "moved": .integer(Int64(clamping: moved)), "needed": .integer(Int64(needed)),
      "holders": .array(holders.map { .string($0) }), "lacking": .array(lacking.map { .string($0) }),
      "obstacle": obstacle.map { .string($0) } ?? .null, "alone": .bool(isAlone),
    ]
  }
}

extension HoldReply {
  init(_ standing: ModelNotes.Standing, _ holders: Holders, _ own: CopyQueue.Holding.State, moved: UInt64) {
    let obstacle: String? = if case .failed(let cause) = own { cause } else { nil }
    self.init(
      moved: moved, needed: holders.needed, holders: holders.names(standing, having: true),
      lacking: holders.names(standing, having: false), obstacle: obstacle)
  }

  package init(_ json: JSON) {
    func names(_ member: String) -> [String] { json[member]?.array?.compactMap(\.string) ?? [] }
    self.init(
      moved: json["moved"]?.unsigned ?? 0, needed: Int(clamping: json["needed"]?.unsigned ?? .max),
      holders: names("holders"),
      lacking: names("lacking"), obstacle: json["obstacle"]?.string, isAlone: json["alone"] == true)
  }
}
