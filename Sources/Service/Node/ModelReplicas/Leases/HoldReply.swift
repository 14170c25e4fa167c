import ByteCoding
package import JSON
package import Registry

/// The reply to `hold-version` (docs/reference/formats/models.md §4).
package struct HoldReply: Sendable, Equatable {
  package let moved: UInt64
  package let needed: Int
  package let holders: [String]
  package let lacking: [String]
  package internal(set) var obstacle: String?
  /// Whether the model has no other unfinished version.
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
  init(_ standing: VersionTable.Standing, _ holders: ReplicaHolders, _ own: FetchQueue.Replica.State, moved: UInt64) {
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
