public import JSON

/// What a drive stores under a path: the value of a record in its log of files.
///
/// ```
/// {"executable":false,"linkname":null,"blob":{"blockOffset":0,"byteOffset":0,"blockLength":1,"byteLength":12},"metadata":null}
/// ```
///
/// A reader takes the members in any order, ignores others, and takes a missing one as null or false.
///
/// Source: docs/reference/formats/hyperdrive.md §3.
public struct DriveEntry: Hashable, Sendable {
  /// Whether the file may be run.
  public var isExecutable: Bool
  /// Where a symbolic link leads, as it was given; nil for other entries.
  public var link: String?
  /// Where the content is; nil for a link and for an entry without content.
  public var blob: Blob?
  /// Any value of the writer.
  public var metadata: JSON

  /// Makes an entry.
  public init(isExecutable: Bool = false, link: String? = nil, blob: Blob? = nil, metadata: JSON = .null) {
    self.isExecutable = isExecutable
    self.link = link
    self.blob = blob
    self.metadata = metadata
  }
}

/// Where the content of a file is in the log of contents.
public struct Blob: Hashable, Sendable {
  /// The first block.
  public var blockOffset: UInt64
  /// The number of bytes before it, without what encryption adds.
  public var byteOffset: UInt64
  /// The number of blocks.
  public var blockLength: UInt64
  /// The number of bytes in them, without what encryption adds.
  public var byteLength: UInt64
  /// Whether the blocks hold a list of pieces (``BlockMap``), instead of the content.
  public var isBlockMap: Bool

  /// Makes a reference to a part of the log.
  public init(
    blockOffset: UInt64, byteOffset: UInt64, blockLength: UInt64, byteLength: UInt64, isBlockMap: Bool = false
  ) {
    self.blockOffset = blockOffset
    self.byteOffset = byteOffset
    self.blockLength = blockLength
    self.byteLength = byteLength
    self.isBlockMap = isBlockMap
  }

  /// The blocks.
  public var blocks: Range<UInt64> { blockOffset..<blockOffset + blockLength }
}

extension DriveEntry {
  /// The bytes that JavaScript programs write for the entry.
  func encoded() -> [UInt8] {
    var object = JSONObject()
    object["executable"] = .bool(isExecutable)
    object["linkname"] = link.map { .string($0) } ?? .null
    object["blob"] = blob?.json ?? .null
    object["metadata"] = metadata.inPropertyOrder
    return JSON.object(object).utf8()
  }

  init(decoding bytes: [UInt8], at path: DrivePath) throws(DriveError) {
    let value: JSON
    do throws(JSONError) {
      value = try JSON(parsingJavaScript: bytes)
    } catch {
      throw .damagedEntry(path, reason: "\(error)")
    }
    guard value.object != nil else { throw .damagedEntry(path, reason: "its metadata is not a JSON object") }
    isExecutable = value["executable"]?.bool ?? false
    link = value["linkname"]?.string.flatMap { $0.isEmpty ? nil : $0 }
    metadata = value["metadata"] ?? .null
    guard let blob = value["blob"], !blob.isNull else { return }
    guard let blob = Blob(blob) else {
      throw .damagedEntry(path, reason: "its metadata does not give a valid location for the file's contents")
    }
    self.blob = blob
  }
}

extension Blob {
  fileprivate var json: JSON {
    var object = JSONObject()
    object["blockOffset"] = .integer(Int64(clamping: blockOffset))
    object["byteOffset"] = .integer(Int64(clamping: byteOffset))
    object["blockLength"] = .integer(Int64(clamping: blockLength))
    object["byteLength"] = .integer(Int64(clamping: byteLength))
    if isBlockMap { object["blockMap"] = true }
    return .object(object)
  }

  fileprivate init?(_ json: JSON) {
    /// Numbers stay exact in JavaScript up to 2^53 − 1, so a sum of two fits.
    func number(_ name: String) -> UInt64? { json[name]?.unsigned.flatMap { $0 < 1 << 53 ? $0 : nil } }
    guard let blockOffset = number("blockOffset"), let byteOffset = number("byteOffset"),
      let blockLength = number("blockLength"), let byteLength = number("byteLength")
    else { return nil }
    self.init(
      blockOffset: blockOffset, byteOffset: byteOffset, blockLength: blockLength, byteLength: byteLength,
      isBlockMap: json["blockMap"]?.bool ?? false)
  }
}
