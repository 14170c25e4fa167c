import ByteCoding
import CompactEncoding
package import Definitions
import Hyperbee
import Hyperschema
import IndexEncoder
package import JSON
import SchemaJSON

/// What programs and `merge-edit` have replied to their callers (docs/reference/formats/databases.md §10.6). Like the
/// ids of ``IdempotencyTable``, replies are kept for two generations.
package struct Replies {
  /// Of the encoded reply of a program, in bytes.
  static let maximumSize = 4_096

  private let view: DatabaseView
  private let generation: UInt64

  package init(_ view: DatabaseView, generationLength: UInt64 = IdempotencyTable.standardGenerationLength) {
    (self.view, generation) = (view, view.bee.version / generationLength)
  }

  /// Nil for a log entry without a reply, or one that is forgotten.
  package func reply(of ticket: Ticket) throws -> [UInt8]? {
    try view.note(Self.name(ticket, generation))
      ?? (generation > 0 ? view.note(Self.name(ticket, generation - 1)) : nil)
  }

  func add(_ reply: [UInt8], of ticket: Ticket) throws {
    try view.setNote(Self.name(ticket, generation), reply)
    try view.sweep("reply/", before: generation, count: 2)
  }

  /// The keys of the replies with a record that has since been overwritten or deleted, also among the ``IdempotencyTable``.
  package func outdatedKeys() throws -> [[UInt8]] {
    let definition = try view.definition()
    func isOutdated(_ put: Change?) throws -> Bool {
      guard let put else { return false }
      return try view.get(put.collection, put.value).map { try put.collection.bytes($0) }
        != put.collection.bytes(put.value)
    }
    var keys: [[UInt8]] = []
    for start in ["once/", "reply/"].map(DatabaseView.key) {
      var notes = try view.bee.range(KeyRange(gt: start, lt: start + [0xff]))
      while let note = try notes.next() {
        guard Self.isReply(note.key), let puts = try WrittenRecords.puts(in: note.value ?? [], definition) else {
          continue
        }
        if try puts.contains(where: isOutdated) { keys.append(note.key) }
      }
    }
    return keys
  }

  /// The operation `erase-replies`. The ids of the writes stay, so each still counts once.
  func erase(_ keys: [[UInt8]]) throws {
    for key in keys where Self.isReply(key) { try view.bee.delete(key) }
  }

  private static func isReply(_ key: [UInt8]) -> Bool {
    key.starts(with: DatabaseView.key("reply/"))
      || key.starts(with: DatabaseView.key("once/"))
        && key.split(separator: UInt8(ascii: "/")).contains { $0.elementsEqual("reply".utf8) }
  }

  private static func name(_ ticket: Ticket, _ generation: UInt64) -> String {
    "reply/\(DatabaseView.name(ofGeneration: generation))/\(ticket.noteName)"
  }
}

extension DatabaseView {
  /// With eight digits, so that the names sort by age.
  static func name(ofGeneration generation: UInt64) -> Substring { String(generation + 1 << 32, radix: 16).dropFirst() }

  /// Deletes a few notes that are older than the generation before this one.
  func sweep(_ prefix: String, before generation: UInt64, count: Int) throws {
    guard generation > 1 else { return }
    let old = KeyRange(gt: Self.key(prefix), lt: Self.key(prefix + Self.name(ofGeneration: generation - 1)))
    for _ in 0..<count {
      guard let entry = try bee.peek(old) else { return }
      try bee.delete(entry.key)
    }
  }
}

extension Definition {
  /// A reply as it is noted: the id of its operation, then the value.
  func stored(reply: JSON, of program: Program) throws(FormError) -> [UInt8]? {
    guard !reply.isNull, let type = program.replyType else { return nil }
    let bytes: [UInt8]
    do { bytes = try types.stored(reply, type).bytes } catch { throw error.inside("reply") }
    guard bytes.count <= Replies.maximumSize else {
      throw FormError("the reply has \(bytes.count) bytes, but the limit is \(Replies.maximumSize)")
    }
    return prefixed(program.id, bytes)
  }

  /// A noted reply as its caller gets it.
  package func json(reply bytes: [UInt8]) throws -> JSON {
    if let puts = try WrittenRecords.puts(in: bytes, self) {
      let records = try puts.map { put -> JSON in try put.map { try $0.collection.json($0.value) } ?? .null }
      return ["records": .array(records)]
    }
    var reader = Reader(bytes.span.bytes)
    let id = try reader.uint()
    guard let type = programs.first(where: { $0.id == id })?.replyType else {
      throw DecodingError.unknown(what: "operation", value: id)
    }
    return try types.json(types.encoding(type).decode(from: &reader), type)
  }
}
