package import ByteCoding
package import JSON

/// An operation of the registry about the versions of a model (docs/reference/formats/models.md §3).
package enum ModelOperation: Sendable, Hashable {
  package enum Kind: UInt64, CaseIterable, Sendable {
    case putVersion = 9
    case moveRefs, deleteVersion, renameModel, noteCopies
    case asSeen = 16
    case undelete, emptyTrash, showMain
    case redirect = 0x10_0002

    package var name: String {
      switch self {
      case .putVersion: "put-version"
      case .moveRefs: "move-refs"
      case .deleteVersion: "delete-version"
      case .renameModel: "rename-model"
      case .noteCopies: "note-copies"
      case .asSeen: "as-seen"
      case .undelete: "undelete"
      case .emptyTrash: "empty-trash"
      case .showMain: "show-main"
      case .redirect: "redirect"
      }
    }
  }

  /// Makes, moves or deletes a branch or a tag, if it is where it was seen.
  package struct Move: Sendable, Hashable {
    package let ref: String
    package let isTag: Bool
    package let expected: VersionID?
    package let target: VersionID?

    package init(_ ref: String, isTag: Bool = false, from expected: VersionID?, to target: VersionID?) {
      (self.ref, self.isTag, self.expected, self.target) = (ref, isTag, expected, target)
    }
  }

  /// What a member says about its copy of a version.
  package struct Copy: Sendable, Hashable {
    package let name: String
    package let id: VersionID
    package let isHeld: Bool
    /// The holders that must be left. The common order then keeps two members from giving up their copies at once.
    package let least: UInt64

    package init(_ name: String, _ id: VersionID, isHeld: Bool, least: UInt64 = 0) {
      (self.name, self.id, self.isHeld, self.least) = (name, id, isHeld, least)
    }
  }

  /// The branch that an entry's drive follows.
  package static let main = "main"
  /// The method that takes these operations.
  package static let method = "change-model"

  /// Why nodes refuse a text as the name of a new branch or tag; nil when they do not.
  package static func flaw(ofRef text: String) -> String? {
    let isPlain =
      text.utf8.allSatisfy { $0 < 128 } && text.allSatisfy { $0.isLetter || $0.isNumber || "._-/+".contains($0) }
    guard isPlain, (1...128).contains(text.utf8.count), text.first != "-" else {
      return "name of a branch or tag must have 1 to 128 letters, digits and . _ - / +, and must not begin with -"
    }
    // Times such as 202612271530 are common.
    return text.count >= (text.allSatisfy(\.isNumber) ? 21 : 12) && text.allSatisfy(\.isHexDigit)
      ? "name \(text) is not allowed, because it looks like the id of a version" : nil
  }

  case putVersion(name: String, version: [UInt8])
  case moveRefs(name: String, [Move])
  case deleteVersion(name: String, VersionID)
  case renameModel(name: String, newName: String)
  case noteCopies([Copy])
  case asSeen(AsSeen)
  /// The name and the time are those of a deletion.
  case undelete(name: String, time: UInt64, newName: String)
  case emptyTrash(name: String, time: UInt64)
  /// Gives the entry a drive that has the files of this version, since the version's own has gone on.
  case showMain(name: String, VersionID, drive: Fixed32)
  /// Lets the former names of what has left `name` lead to `newName`. Either can be a place in the trash.
  case redirect(name: String, newName: String, formerNames: [String])

  package var kind: Kind {
    switch self {
    case .putVersion: .putVersion
    case .moveRefs: .moveRefs
    case .deleteVersion: .deleteVersion
    case .renameModel: .renameModel
    case .noteCopies: .noteCopies
    case .asSeen: .asSeen
    case .undelete: .undelete
    case .emptyTrash: .emptyTrash
    case .showMain: .showMain
    case .redirect: .redirect
    }
  }

  /// The models that it changes.
  package var names: [String] {
    switch self {
    case .putVersion(let name, _), .moveRefs(let name, _), .deleteVersion(let name, _), .emptyTrash(let name, _),
      .showMain(let name, _, _):
      [name]
    case .renameModel(let name, let newName), .undelete(let name, _, let newName), .redirect(let name, let newName, _):
      [name, newName]
    case .asSeen(let seen): seen.sights.map(\.name)
    case .noteCopies(let copies): copies.map(\.name)
    }
  }

  /// The request, for people.
  package var json: JSON {
    func text(_ id: VersionID?) -> JSON { id.map { .string("\($0)") } ?? .null }
    switch self {
    case .putVersion(let name, let version): return ["name": .string(name), "id": text(VersionID(of: version))]
    case .moveRefs(let name, let moves):
      let items = moves.map { move -> JSON in
        ["ref": .string(move.ref), "tag": .bool(move.isTag), "from": text(move.expected), "to": text(move.target)]
      }
      return ["name": .string(name), "moves": .array(items)]
    case .deleteVersion(let name, let id): return ["name": .string(name), "id": text(id)]
    case .renameModel(let name, let newName): return ["name": .string(name), "newName": .string(newName)]
    case .noteCopies(let copies):
      return ["copies": .array(copies.map { ["name": .string($0.name), "id": text($0.id), "held": .bool($0.isHeld)] })]
    case .asSeen(let seen):
      let models = seen.sights.map {
        ["name": .string($0.name), "versions": .array(($0.finished + $0.unfinished).map(text))] as JSON
      }
      return ["time": .integer(Int64(seen.time)), "expiry": .integer(Int64(seen.expiry)), "seen": .array(models)]
    case .undelete(let name, let time, let newName):
      return ["name": .string(name), "time": .integer(Int64(time)), "newName": .string(newName)]
    case .emptyTrash(let name, let time): return ["name": .string(name), "time": .integer(Int64(time))]
    case .showMain(let name, let id, let drive):
      return ["name": .string(name), "id": text(id), "driveKey": .string(Hex.encode(drive.bytes))]
    case .redirect(let name, let newName, let names):
      return ["name": .string(name), "newName": .string(newName), "formerNames": .array(names.map { .string($0) })]
    }
  }
}

extension ModelOperation: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint(kind.rawValue)
    switch self {
    case .putVersion(let name, let version):
      writer.string(name)
      writer.buffer(version)
    case .moveRefs(let name, let moves):
      writer.string(name)
      writer.uint(UInt64(moves.count))
      for move in moves {
        writer.string(move.ref)
        writer.bool(move.isTag)
        for id in [move.expected, move.target] { writer.buffer(id?.bytes ?? []) }
      }
    case .deleteVersion(let name, let id):
      writer.string(name)
      writer.buffer(id.bytes)
    case .renameModel(let name, let newName): for text in [name, newName] { writer.string(text) }
    case .noteCopies(let copies):
      writer.uint(UInt64(copies.count))
      for copy in copies {
        writer.string(copy.name)
        writer.buffer(copy.id.bytes)
        writer.bool(copy.isHeld)
        writer.uint(copy.least)
      }
    case .asSeen(let seen): seen.encode(into: &writer)
    case .undelete(let name, let time, let newName):
      writer.string(name)
      writer.uint(time)
      writer.string(newName)
    case .emptyTrash(let name, let time):
      writer.string(name)
      writer.uint(time)
    case .showMain(let name, let id, let drive):
      writer.string(name)
      writer.buffer(id.bytes)
      writer.fixed32(drive)
    case .redirect(let name, let newName, let names):
      for text in [name, newName] { writer.string(text) }
      writer.uint(UInt64(names.count))
      for text in names { writer.string(text) }
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    let number = try reader.uint()
    switch Kind(rawValue: number) {
    case nil: throw .unknown(what: "operation", value: number)
    case .putVersion:
      let (name, version) = (try reader.name(), try reader.buffer())
      guard (32...ModelVersion.maximumSize).contains(version.count) else {
        throw .invalid("A version has an invalid size of \(version.count) bytes")
      }
      self = .putVersion(name: name, version: version)
    case .moveRefs:
      let name = try reader.name()
      var moves: [Move] = []
      for _ in 0..<(try reader.count(minimumSize: 4)) {
        moves.append(
          Move(try reader.name(), isTag: try reader.bool(), from: try reader.optionalID(), to: try reader.optionalID()))
      }
      guard Set(moves.map { ExactText($0.ref) }).count == moves.count else {
        throw .invalid("An operation moves the same branch or tag twice")
      }
      self = .moveRefs(name: name, moves)
    case .deleteVersion: self = .deleteVersion(name: try reader.name(), try reader.value())
    case .renameModel: self = .renameModel(name: try reader.name(), newName: try reader.name())
    case .noteCopies:
      var copies: [Copy] = []
      for _ in 0..<(try reader.count(minimumSize: 4)) {
        copies.append(Copy(try reader.name(), try reader.value(), isHeld: try reader.bool(), least: try reader.uint()))
      }
      self = .noteCopies(copies)
    case .asSeen: self = .asSeen(try reader.value())
    case .undelete: self = try .undelete(name: reader.name(), time: reader.uint(), newName: reader.name())
    case .emptyTrash: self = try .emptyTrash(name: reader.name(), time: reader.uint())
    case .showMain: self = try .showMain(name: reader.name(), reader.value(), drive: reader.fixed32())
    case .redirect:
      let (name, newName) = (try reader.name(), try reader.name())
      var names: [String] = []
      for _ in 0..<(try reader.count(minimumSize: 2)) { names.append(try reader.name()) }
      self = .redirect(name: name, newName: newName, formerNames: names)
    }
  }
}

extension Reader {
  fileprivate mutating func name() throws(DecodingError) -> String {
    let text = try string()
    guard (1...RecordCollection.maximumKeySize).contains(text.utf8.count) else {
      throw .invalid("A name must have 1 to \(RecordCollection.maximumKeySize) bytes, not \(text.utf8.count)")
    }
    return text
  }

  fileprivate mutating func optionalID() throws(DecodingError) -> VersionID? {
    let bytes = try buffer()
    guard bytes.isEmpty || bytes.count == VersionID.byteCount else {
      throw .invalid("The id of a version has an invalid size of \(bytes.count) bytes")
    }
    return VersionID(bytes)
  }
}
