package import ByteCoding
package import Definitions
package import Hyperbee
package import IndexEncoder

/// The versions, branches and tags of the registry's models in one state of its view (docs/reference/formats/models.md §2).
package struct VersionTable {
  /// What a key of the table refers to, within one model.
  package enum Subject: Hashable {
    case version(VersionID)
    case ref(String)
    case standing(VersionID)
    /// A ``TrashItem``.
    case deletion
  }

  package struct Ref: Sendable, Hashable {
    package let name: String
    package let id: VersionID
    package let isTag: Bool
  }

  package struct Standing: Sendable, Hashable {
    /// Whether a branch or tag has ever named the version. Until then its publisher has not been told that it is safe.
    package var isFinished = false
    /// The members that say that they have all its files, in the order of their keys.
    package var holders: [Fixed32] = []

    package init() {}
  }

  private static let prefix = [DatabaseView.notePrefix] + "model/".utf8
  /// The keys of all models.
  package static let range = KeyRange(gt: prefix, lt: prefix + [0xff])

  package let bee: Hyperbee

  package init(_ bee: Hyperbee) { self.bee = bee }

  // MARK: Keys

  private static func prefix(_ name: String) -> [UInt8] { prefix + Writer.bytes { $0.string(name) } }

  static func key(_ name: String, _ subject: Subject) -> [UInt8] {
    switch subject {
    case .version(let id): prefix(name) + "f".utf8 + id.bytes
    case .ref(let ref): prefix(name) + "r".utf8 + ref.utf8
    case .standing(let id): prefix(name) + "s".utf8 + id.bytes
    case .deletion: prefix(name) + "t".utf8
    }
  }

  static func key(ofFixedList drive: Fixed32) -> [UInt8] { DatabaseView.key("stand-in/") + drive.bytes }
  static func key(ofMoved name: String) -> [UInt8] { DatabaseView.key("moved/") + name.utf8 }

  private static func range(_ name: String, _ kind: String) -> KeyRange {
    let start = prefix(name)
    return KeyRange(gt: start + kind.utf8, lt: start + kind.utf8.dropLast() + [kind.utf8.last.map { $0 + 1 } ?? 0xff])
  }

  /// Reads a key of ``range``.
  package static func subject(of key: [UInt8]) -> (name: String, subject: Subject)? {
    let rest = Array(key.dropFirst(prefix.count))
    var reader = Reader(rest.span.bytes)
    guard let name = try? reader.string(), let kind = try? reader.uint8() else { return nil }
    let end = reader.rest()
    return switch kind {
    case UInt8(ascii: "f"): VersionID(end).map { (name, .version($0)) }
    case UInt8(ascii: "r"): (name, .ref(String(decoding: end, as: UTF8.self)))
    case UInt8(ascii: "s"): VersionID(end).map { (name, .standing($0)) }
    case UInt8(ascii: "t"): (name, .deletion)
    default: nil
    }
  }

  /// The table's entries for a model, limited to the keys that continue with `kind` after the name.
  func notes(of name: String, _ kind: String = "", limit: Int? = nil) throws -> [(subject: Subject, value: [UInt8])] {
    var (entries, notes) = (try bee.range(Self.range(name, kind), limit: limit), [(Subject, [UInt8])]())
    while let entry = try entries.next() {
      if let found = Self.subject(of: entry.key) { notes.append((found.subject, entry.value ?? [])) }
    }
    return notes
  }

  func value(_ name: String, _ subject: Subject) throws -> [UInt8]? { try bee.get(Self.key(name, subject))?.value }

  // MARK: Reading

  package func isEmpty() throws -> Bool { try bee.peek(Self.range) == nil }

  package func has(_ name: String) throws -> Bool {
    // Prefetch the refs and the replica holders, which callers read next.
    try bee.prepare([("", 1), ("r", 32), ("s", 32)].map { TreeRead(Self.range(name, $0), count: $1) })
    return try !notes(of: name, limit: 1).isEmpty
  }

  /// Whether the nodes have made a drive to show the files of a version.
  package func isFixedList(_ drive: Fixed32) throws -> Bool { try bee.get(Self.key(ofFixedList: drive)) != nil }

  /// The current name of the model that was last renamed from `name`.
  package func newName(of name: String) throws -> String? {
    try bee.get(Self.key(ofMoved: name))?.value.map { String(decoding: $0, as: UTF8.self) }
  }

  /// Each former name, and the model or the place in the trash to which it leads.
  package func moves() throws -> [(name: String, newName: String)] {
    let start = Self.key(ofMoved: "")
    var (entries, moves) = (try bee.range(KeyRange(gt: start, lt: start + [0xff])), [(String, String)]())
    while let entry = try entries.next() {
      moves.append(
        (
          String(decoding: entry.key.dropFirst(start.count), as: UTF8.self),
          String(decoding: entry.value ?? [], as: UTF8.self)
        ))
    }
    return moves
  }

  /// The names that redirect to a model. Scans all renames, which are rare.
  package func formerNames(of name: String) throws -> [String] {
    try moves().filter { $0.newName.isExactly(name) }.map(\.name)
  }

  func formerKeys(of name: String) throws -> [[UInt8]] { try formerNames(of: name).map { Self.key(ofMoved: $0) } }

  /// The first model whose name differs at most in the case of its ASCII letters.
  package func name(like name: String, among isWanted: (String) -> Bool = { _ in true }) throws -> String? {
    let (whole, start) = (Self.prefix(name), Self.prefix(name).count - name.utf8.count)
    var open = [Array(whole[..<start])]
    while let head = open.popLast() {
      guard let key = try bee.peek(KeyRange(gt: head, lt: head + [0xff]))?.key else { continue }
      guard head.count < whole.count else {
        if let found = Self.subject(of: key)?.name, isWanted(found) { return found }
        continue
      }
      let byte = whole[head.count]
      open += (0x61...0x7a ~= byte | 0x20 ? [byte | 0x20, byte & ~0x20] : [byte]).map { head + [$0] }
    }
    return nil
  }

  /// The name of the model after `last`, or of the first model. Shorter names come first.
  package func name(after last: String?) throws -> String? {
    let rest = KeyRange(gt: last.map { Self.prefix($0) + [0xff] } ?? Self.prefix, lt: Self.prefix + [0xff])
    return try bee.peek(rest).flatMap { Self.subject(of: $0.key)?.name }
  }

  /// - Throws: `DecodingError` for bytes that are no version. Applying does not look into them.
  package func version(_ name: String, _ id: VersionID) throws -> ModelVersion? {
    try bytes(ofVersion: id, name).map { try ModelVersion(decoding: $0) }
  }

  package func bytes(ofVersion id: VersionID, _ name: String) throws -> [UInt8]? { try value(name, .version(id)) }

  package func standing(_ name: String, _ id: VersionID) throws -> Standing? {
    try value(name, .standing(id)).map { try Standing(decoding: $0) }
  }

  /// All versions of a model, in the order of their ids.
  package func standings(of name: String) throws -> [(id: VersionID, standing: Standing)] {
    try notes(of: name, "s").compactMap { subject, value in
      if case .standing(let id) = subject { (id, try Standing(decoding: value)) } else { nil }
    }
  }

  /// All versions of a model, or just the version `only`.
  func standings(of name: String, _ only: VersionID?) throws -> [(id: VersionID, standing: Standing)] {
    try only.map { id in try standing(name, id).map { [(id, $0)] } ?? [] } ?? standings(of: name)
  }

  /// The finished versions of a model, the newest first. One that cannot be read counts as the oldest.
  package func history(of name: String) throws -> [(id: VersionID, time: UInt64, parent: VersionID?)] {
    try standings(of: name).filter(\.standing.isFinished).map { id, _ in
      do { return try version(name, id).map { (id, $0.time, $0.parent) } ?? (id, 0, nil) } catch is DecodingError {
        return (id, 0, nil)
      }
    }.sorted { ($0.time, $0.id) > ($1.time, $1.id) }
  }

  package func ref(_ name: String, _ ref: String) throws -> Ref? { try value(name, .ref(ref)).flatMap { Ref(ref, $0) } }

  package func refs(of name: String, beginning start: String = "") throws -> [Ref] {
    try notes(of: name, "r" + start).compactMap { subject, value in
      if case .ref(let ref) = subject { Ref(ref, value) } else { nil }
    }
  }

  /// The versions and refs that a deletion of the model, or of one version, records as seen.
  package func sight(of name: String, version: VersionID? = nil) throws -> AsSeen.Sight {
    var sight = AsSeen.Sight(name)
    for (id, standing) in try standings(of: name, version) {
      if standing.isFinished { sight.finished.append(id) } else { sight.unfinished.append(id) }
    }
    sight.refs = try refs(of: name).filter { version ?? $0.id == $0.id }.map { AsSeen.Ref($0.name, $0.id) }
    return sight
  }

  /// The versions of all models that pin a log. Reads every version.
  package func versions(pinning log: Fixed32) throws -> [(name: String, id: VersionID, version: ModelVersion)] {
    try all { name, subject, value in
      guard case .version(let id) = subject, let version = try? ModelVersion(decoding: value),
        [version.drive, version.contents.key].contains(log)
      else { return nil }
      return (name, id, version)
    }
  }

  /// The versions of all models that a member has. Reads every version.
  package func versions(heldBy member: Fixed32) throws -> [(name: String, id: VersionID, standing: Standing)] {
    try all { name, subject, value in
      guard case .standing(let id) = subject, case let standing = try Standing(decoding: value),
        standing.holders.contains(member)
      else { return nil }
      return (name, id, standing)
    }
  }

  private func all<Found>(_ pick: (String, Subject, [UInt8]) throws -> Found?) throws -> [Found] {
    var (entries, found) = (try bee.range(Self.range), [Found]())
    while let entry = try entries.next() {
      guard let (name, subject) = Self.subject(of: entry.key) else { continue }
      if let item = try pick(name, subject, entry.value ?? []) { found.append(item) }
    }
    return found
  }
}

extension VersionTable.Ref {
  init?(_ name: String, _ value: [UInt8]) {
    guard let id = VersionID(value.dropLast()) else { return nil }
    self.init(name: name, id: id, isTag: value.last == 1)
  }
}

extension VersionTable.Standing: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.bool(isFinished)
    writer.array(holders)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    isFinished = try reader.bool()
    holders = try reader.array(minimumSize: 32)
  }
}
