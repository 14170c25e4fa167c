import ByteCoding
public import JSON

/// The content of a `db.json`.
public struct DatabaseDefinition: Sendable, Hashable {
  /// The version of the definition; 0 when it is empty or was made by a builder without versions.
  public var version: Int
  /// The id of the first entry.
  public var offset: Int
  /// The collections and indexes, in the order in which they were added.
  public var entries: [DatabaseEntry]

  /// Makes a definition, by default an empty one.
  public init(version: Int = 0, offset: Int = 0, entries: [DatabaseEntry] = []) {
    self.version = version
    self.offset = offset
    self.entries = entries
    number()
  }

  /// Reads a parsed file.
  ///
  /// - Throws: ``DatabaseError/malformed(_:)``, which names the problem.
  public init(_ json: JSON) throws(DatabaseError) {
    guard let list = json["schema"]?.array else { throw .malformed("it has no list of collections and indexes") }
    version = try json.count("version", default: 0)
    offset = try json.count("offset", default: 0)
    entries = []
    for item in list { entries.append(try DatabaseEntry(item)) }
    number()
  }

  /// The file's content as a JSON value, with its members in the order of the reference implementation.
  public var json: JSON {
    [
      "version": .integer(Int64(version)), "offset": .integer(Int64(offset)), "schema": .array(entries.map(\.json)),
    ]
  }

  /// The text of the file: indented by two spaces, without a final newline.
  public var text: String { json.text(indentation: 2) }

  /// The entry with that full name; nil when there is none.
  public subscript(name: String) -> DatabaseEntry? { entries.first { $0.fullName.isExactly(name) } }

  /// Gives every entry its id: the next number of one counter, or the one in `unsafe`. The ids in a file are only
  /// informative. Returns the next number of the counter.
  @discardableResult
  mutating func number() -> UInt64 {
    var next = UInt64(max(0, offset))
    for i in entries.indices {
      if let fixed = entries[i].unsafeIdentifier {
        entries[i].id = fixed
      } else {
        entries[i].id = next
        next += 1
      }
    }
    return next
  }
}

extension JSON {
  /// A member that must be a number from 0 to 2^31 − 1.
  func count(_ name: String, default value: Int? = nil) throws(DatabaseError) -> Int {
    guard let member = self[name], !member.isNull else {
      if let value { return value }
      throw .malformed("\(name) is missing")
    }
    guard let number = member.integer, (0...Int64(Int32.max)).contains(number) else {
      throw .malformed("the field \"\(name)\" must be an integer from 0 to \(Int32.max)")
    }
    return Int(number)
  }

  /// A member that must be true or false; nil when it is missing or null.
  func flag(_ name: String) throws(DatabaseError) -> Bool? {
    guard let value = self[name], !value.isNull else { return nil }
    guard let flag = value.bool else { throw .malformed("\(name) must be true or false, found \(value)") }
    return flag
  }

  func texts(_ name: String) throws(DatabaseError) -> [String] {
    guard let items = self[name]?.array else { throw .malformed("the field \"\(name)\" must be a list") }
    var texts: [String] = []
    for item in items {
      guard let text = item.string else { throw .malformed("\(name) contains an item that is not a string") }
      texts.append(text)
    }
    return texts
  }

  func text(_ name: String) throws(DatabaseError) -> String {
    guard let text = self[name]?.string else { throw .malformed("the field \"\(name)\" must be a string") }
    return text
  }
}
