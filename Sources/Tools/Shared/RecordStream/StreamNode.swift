public import ByteCoding
public import HypercoreCrypto
public import JSON

/// A decoded block of an Autobase writer. `block` is authoritative; the other members repeat its content for readers
/// that do not decode it themselves.
public struct StreamNode: StreamRecordBody {
  public static let type = "node"
  public static let memberNames: Set<String> = [
    "core", "seq", "fork", "index", "indexed", "heads", "batch", "value", "optimistic", "block",
  ]

  /// The writer's log.
  public var core: Fixed32
  /// The block's index, counted from 0.
  public var seq: UInt64
  /// The number of times the log was truncated.
  public var fork: UInt64
  /// The block as stored.
  public var block: [UInt8]
  public var heads: [Checkout]
  /// The number of blocks left in the atomic batch, including this one.
  public var batch: UInt64
  /// The value that the application appended; nil for an acknowledgement.
  public var value: [UInt8]?
  /// Whether the node is optimistic: written by a peer that was not a member yet.
  public var optimistic: Bool
  public var index: UInt64?
  /// Whether that position is final, if the node is ordered.
  public var indexed: Bool?
  public var extra = JSONObject()

  /// Creates the record of a node without a position in the order.
  public init(
    core: Fixed32, seq: UInt64, fork: UInt64, block: [UInt8], heads: [Checkout], batch: UInt64, value: [UInt8]?,
    optimistic: Bool
  ) {
    self.core = core
    self.seq = seq
    self.fork = fork
    self.block = block
    self.heads = heads
    self.batch = batch
    self.value = value
    self.optimistic = optimistic
  }

  public init(_ members: inout StreamMembers) throws(StreamError) {
    core = try members.key("core")
    seq = try members.number("seq")
    fork = try members.optionalNumber("fork") ?? 0
    block = try members.bytes("block")
    batch = try members.number("batch")
    heads = []
    guard let list = members.take("heads")?.array else { throw .member("heads", expected: "an array") }
    for item in list {
      guard let key = item["core"], let length = item["length"]?.unsigned,
        length <= maximumSafeInteger
      else {
        throw .member("heads", expected: "an array of objects with the fields \"core\" and \"length\"")
      }
      heads.append(Checkout(key: try StreamMembers.key(key, "heads"), length: length))
    }
    value = try members.optionalBytes("value")
    optimistic = try members.flag("optimistic") ?? false
    index = try members.optionalNumber("index")
    indexed = try members.flag("indexed")
    extra = members.rest
  }

  public func write(to object: inout JSONObject) {
    object.set(key: "core", core)
    object.set("seq", seq)
    object.set("fork", fork)
    object.set("index", index)
    if let indexed { object["indexed"] = .bool(indexed) }
    object["heads"] = .array(
      heads.map { ["core": .string(KeyIdentifier.encode($0.key)), "length": .integer(Int64(clamping: $0.length))] })
    object.set("batch", batch)
    object["value"] = value.map { .string(Hex.encode($0)) } ?? .null
    if optimistic { object["optimistic"] = true }
    object.set(bytes: "block", block)
  }
}
