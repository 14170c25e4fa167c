public import ByteCoding
public import JSON

public struct StreamBlock: StreamRecordBody {
  public static let type = "block"
  public static let memberNames: Set<String> = ["core", "seq", "fork", "value"]

  public var core: Fixed32
  /// The block's index, counted from 0.
  public var seq: UInt64
  /// The number of times the log was truncated.
  public var fork: UInt64
  public var value: [UInt8]
  public var extra = JSONObject()

  public init(core: Fixed32, seq: UInt64, fork: UInt64, value: [UInt8]) {
    self.core = core
    self.seq = seq
    self.fork = fork
    self.value = value
  }

  public init(_ members: inout StreamMembers) throws(StreamError) {
    core = try members.key("core")
    seq = try members.number("seq")
    fork = try members.optionalNumber("fork") ?? 0
    value = try members.bytes("value")
    extra = members.rest
  }

  public func write(to object: inout JSONObject) {
    object.set(key: "core", core)
    object.set("seq", seq)
    object.set("fork", fork)
    object.set(bytes: "value", value)
  }
}
