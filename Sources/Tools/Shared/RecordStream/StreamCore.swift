public import ByteCoding
public import JSON

/// A log. This record precedes the blocks of the log.
public struct StreamCore: StreamRecordBody {
  public static let type = "core"
  public static let memberNames: Set<String> = [
    "core", "name", "length", "fork", "byteLength", "manifest", "treeHash", "signature",
  ]

  public var core: Fixed32
  /// The log's name in the store that it comes from.
  public var name: String?
  public var length: UInt64
  /// The number of times the log was truncated.
  public var fork: UInt64
  /// The total size of all blocks in bytes.
  public var byteLength: UInt64?
  public var manifest: [UInt8]?
  /// The hash of the tree's roots.
  public var treeHash: Fixed32?
  public var signature: [UInt8]?
  public var extra = JSONObject()

  /// The name of the node that writes the log.
  package var nodeName: String? {
    get { extra["nodeName"]?.string }
    set { if let newValue { extra["nodeName"] = .string(newValue) } }
  }

  public init(core: Fixed32, length: UInt64, fork: UInt64 = 0) {
    self.core = core
    self.length = length
    self.fork = fork
  }

  public init(_ members: inout StreamMembers) throws(StreamError) {
    core = try members.key("core")
    name = try members.optionalText("name")
    length = try members.number("length")
    fork = try members.optionalNumber("fork") ?? 0
    byteLength = try members.optionalNumber("byteLength")
    manifest = try members.optionalBytes("manifest")
    treeHash = try members.optionalHash("treeHash")
    signature = try members.optionalBytes("signature")
    extra = members.rest
  }

  public func write(to object: inout JSONObject) {
    object.set(key: "core", core)
    if let name { object["name"] = .string(name) }
    object.set("length", length)
    object.set("fork", fork)
    object.set("byteLength", byteLength)
    object.set(bytes: "manifest", manifest)
    object.set(bytes: "treeHash", treeHash?.bytes)
    object.set(bytes: "signature", signature)
  }
}
