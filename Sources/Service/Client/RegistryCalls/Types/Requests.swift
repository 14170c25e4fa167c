public import CompactEncoding

/// The key of a writer to add or remove: `@registry/writer`, a `buffer` of any length.
public struct WriterKey: Sendable, Hashable {
  /// The bytes. Only 32 bytes are a valid key.
  public var bytes: [UInt8]

  /// Makes a writer's key.
  public init(_ key: Fixed32) { bytes = key.bytes }

  /// The key; nil when its length is wrong.
  public var key: Fixed32? { Fixed32(bytes) }
}

extension WriterKey: CompactEncodable, CompactDecodable {
  /// Writes the key after its length.
  public func encode(into writer: inout Writer) { writer.buffer(bytes) }
  /// Reads a key of any length.
  public init(from reader: inout Reader) throws(DecodingError) { bytes = try reader.buffer() }
}

/// A call that changes the members: a ``WriterKey``, or `@registry/forced-writer`, which has a flags byte (1 force) after it.
/// Nodes that do not know that byte ignore it.
package struct MemberRequest: Sendable, CompactCodable {
  package let writer: WriterKey
  package let isForced: Bool

  package init(_ key: Fixed32, isForced: Bool) { (writer, self.isForced) = (WriterKey(key), isForced) }

  package func encode(into output: inout Writer) {
    output.value(writer)
    if isForced { output.uint8(1) }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    writer = try reader.value()
    isForced = try reader.remaining > 0 ? reader.uintUnchecked() & 1 == 1 : false
  }
}

/// The name of an entry: `@registry/entry-name`, a `string`.
public struct EntryName: Sendable, Hashable {
  public var name: String

  /// Makes the name of an entry.
  public init(_ name: String) { self.name = name }
}

extension EntryName: CompactEncodable, CompactDecodable {
  /// Writes the name.
  public func encode(into writer: inout Writer) { writer.string(name) }
  /// Reads a name.
  public init(from reader: inout Reader) throws(DecodingError) { name = try reader.string() }
}

/// Another name for an entry: `@registry/renaming`, two `string`s.
public struct Renaming: Sendable, Hashable {
  /// The name that the entry has.
  public var name: String
  /// The name that it gets.
  public var newName: String

  public init(_ name: String, to newName: String) {
    self.name = name
    self.newName = newName
  }
}

extension Renaming {
  package static let method = "rename-entry"

  /// Translates a rename's `CONDITION_FAILED` for callers. The stored refusal only has the index of the failed change.
  package static func refusal(_ code: String?, _ text: String) -> (code: FailureCode, text: String)? {
    guard FailureCode(code) == .conditionFailed else { return nil }
    return text.split(separator: " ").contains("changes[0]")
      ? (.noSuchEntry, "There is no entry with the old name")
      : (.nameTaken, "An entry with the new name already exists")
  }
}

extension Renaming: CompactEncodable, CompactDecodable {
  /// Writes both names.
  public func encode(into writer: inout Writer) {
    writer.string(name)
    writer.string(newName)
  }

  /// Reads both names.
  public init(from reader: inout Reader) throws(DecodingError) {
    name = try reader.string()
    newName = try reader.string()
  }
}

/// The key of a drive: `@registry/drive-key`, 32 bytes.
public struct DriveKey: Sendable, Hashable {
  public var key: Fixed32

  /// Makes the key of a drive.
  public init(_ key: Fixed32) { self.key = key }
}

extension DriveKey: CompactEncodable, CompactDecodable {
  /// Writes the key.
  public func encode(into writer: inout Writer) { writer.fixed32(key) }
  /// Reads a key.
  public init(from reader: inout Reader) throws(DecodingError) { key = try reader.fixed32() }
}

/// The requested entry, or none: `@registry/entry-result`, flags byte (1 entry) ‖ [framed entry].
public struct EntryResult: Sendable, Hashable {
  /// The entry; nil when there is none.
  public var entry: Entry?

  public init(_ entry: Entry?) { self.entry = entry }
}

extension EntryResult: CompactEncodable, CompactDecodable {
  /// Writes the result.
  public func encode(into writer: inout Writer) {
    writer.uint8(entry == nil ? 0 : 1)
    if let entry { writer.frame(entry) }
  }

  /// Reads a result.
  public init(from reader: inout Reader) throws(DecodingError) {
    entry = try reader.uintUnchecked() & 1 == 0 ? nil : try reader.frame()
  }
}
