import Autobase
import CompactEncoding
import JSON
import Registry

/// What a node does for a method.
enum MethodHandler: Sendable {
  /// Computes the reply to a request from the stored data.
  typealias Answer = @Sendable (RegistryService, RegistryService.Call) throws -> [UInt8]
  /// Appends the operations of a request.
  typealias Operations = @Sendable (inout WriteBatch, [UInt8]) throws -> Void

  case read(Answer)
  /// A write. `looksAtRecords` says whether its operations depend on the stored records.
  case write(Operations, looksAtRecords: Bool)

  /// The handlers of the rows of ``RegistryMethod/all`` that every database has.
  static let common: [String: MethodHandler] = [
    RegistryMethod.waitSigned: .read { service, call in
      let state = call.state ?? CallState()
      if !call.value.isEmpty { try state.follow(decode(call.value), at: service.node) }
      guard try state.confirmsWrites(at: service.node) else { throw Wait.signature(isStored: true) }
      return []
    },
    "status": .read { service, _ in try service.status().encoded() },
    NodeMethod.proveState.rawValue: .read { service, call in
      try (try? ProvenReadRequest(decoding: call.value))?.answer(at: service.node) ?? StateReply(service.node).encoded()
    },
    NodeMethod.writeTerms.rawValue: .read { service, _ in try WriteTerms(allowsIDs: service.allowsIDs()).bytes },
    "node-status": .read { service, _ in try service.describe?() ?? [] },
    NodeMethod.useInvitation.rawValue: .write({ batch, bytes in try batch.useInvitation(bytes) }, looksAtRecords: true),
    "add-writer": changingMembers(.add),
    "add-plain-writer": changingMembers(.addPlain),
    "remove-writer": changingMembers(.remove),
  ]

  /// The handlers of the other rows, which only the registry has.
  static let registry: [String: MethodHandler] = [
    "put-entry": writing { (batch, entry: Entry) in try batch.appendPlain(Change(.put, .entries, entry.value)) },
    "ensure-entry": writing(looksAtRecords: true) { (batch, entry: Entry) in
      let change = Change(.put, .entries, entry.value)
      guard try batch.isNew(.changes([change])) else { return }
      // Compare bytes: two texts can look the same and still differ.
      guard try batch.mustPutEqual || batch.entry(entry.name)?.encoded() != entry.encoded() else { return }
      try batch.appendEach([change])
    },
    Renaming.method: writing(looksAtRecords: true) { (batch, names: Renaming) in
      do { try batch.rename(names) } catch let refusal as WriteRefusal {
        throw Renaming.refusal(refusal.code.rawValue, "\(WriteRefusal(stored: refusal.stored))").map {
          RegistryFailure.refused($0.text, $0.code)
        } ?? RegistryFailure(refusal)
      }
    },
    "delete-entry": writing(looksAtRecords: true) { (batch, key: EntryName) in
      try batch.appendPlain(Change(.delete, .entries, RegistryView.key(key.name)))
    },
    "get-entry": .read { service, call in
      EntryResult(try service.entries(call.shownConsistency).get((decode(call.value) as EntryName).name)).encoded()
    },
    "get-entry-by-drive-key": .read { service, call in
      EntryResult(try service.entries(call.shownConsistency).get(driveKey: (decode(call.value) as DriveKey).key))
        .encoded()
    },
    "list-entries": .read { service, call in try service.listEntries(decode(call.value), for: call).encoded() },
  ]

  /// The method of the registry that takes an operation about versions.
  static let changeModel = writing(looksAtRecords: true) { (batch, operation: ModelOperation) in
    if case .asSeen(let seen) = operation, case .model(let inner)? = try? Definition.registry.carried(by: seen) {
      try batch.claim(.model(inner))
    }
    guard try batch.isNew(.model(operation)) else { return }
    switch operation {
    case .noteCopies:
      throw RegistryFailure.refused(
        "A caller cannot report which replicas a node has; each node does that itself", .badRequest)
    case .redirect:
      throw RegistryFailure.refused(
        "A caller cannot redirect the former names of a model; the nodes do that themselves", .badRequest)
    case .showMain:
      throw RegistryFailure.refused(
        "A caller cannot create the drive for the branch main; the nodes do that themselves", .badRequest)
    case .putVersion(_, let bytes): _ = try decode(bytes) as ModelVersion
    case .moveRefs(_, let moves):
      for move in moves where move.expected == nil {
        try ModelOperation.flaw(ofRef: move.ref).map { throw RegistryFailure.refused("The \($0)", .badRequest) }
      }
    case .asSeen(let seen):
      guard case .model(let inner)? = try? Definition.registry.carried(by: seen) else {
        throw RegistryFailure.refused(
          "A caller can use the operation \"as-seen\" only to wrap a delete-version or rename-model operation",
          .badRequest)
      }
      return try batch.append(inner, as: seen)
    case .deleteVersion, .renameModel, .undelete, .emptyTrash: break
    }
    try batch.append(operation)
  }

  init(_ method: DatabaseMethod, of definition: Definition) {
    switch method {
    case .describe: self = .read { _, _ in definition.text }
    case .write, .put, .patch, .delete, .program:
      self = .write(
        { batch, bytes in
          // A caller that sends nothing takes the method for a command, and might repeat it.
          if case .program = method, bytes.isEmpty {
            throw RegistryFailure.undecodable("The request is empty, but an operation requires JSON, at least {}")
          }
          let json = try Self.json(bytes)
          if case .write = method { batch.context.needsRecords = try WrittenRecords.areAsked(in: json) }
          guard let request = try definition.writeRequest(json, of: method, batch.stamp),
            try batch.isNew(request)
          else { return }
          switch (request, method) {
          case (.changes(let changes, _), .write): try batch.append(changes, asOne: true)
          case (.changes(let changes, _), _): try batch.append(changes)
          case (.program(let program, let bytes, _), _): try batch.run(program, bytes)
          case (.model(let operation), _): try batch.append(operation)
          case (.resolution(let resolution), _): try batch.append(resolution)
          }
        }, looksAtRecords: true)
    case .get(let collection):
      self = .read { service, call in
        let record = try service.records(call.shownConsistency).get(
          collection, collection.key(Self.json(call.value)))
        return try (record.map { try collection.json($0) } ?? .null).utf8()
      }
    case .list(let collection):
      self = .read { service, call in
        let request = try Self.json(call.value)
        if request["since"] != nil { return try service.changes(request, of: collection, for: call).utf8() }
        return try service.answer(request, of: collection, for: call)
      }
    case .outcome:
      self = .read { service, call in
        try service.decision(about: Ticket(Self.json(call.value)), for: call.state ?? CallState())
      }
    }
  }

  private static func writing<Request: CompactDecodable & SendableMetatype>(
    looksAtRecords: Bool = false, _ handler: @escaping @Sendable (inout WriteBatch, Request) throws -> Void
  ) -> MethodHandler {
    .write({ batch, bytes in try handler(&batch, decode(bytes)) }, looksAtRecords: looksAtRecords)
  }

  private static func changingMembers(_ change: MemberCheck.Change) -> MethodHandler {
    writing(looksAtRecords: true) { (batch, request: MemberRequest) in try batch.change(change, request) }
  }

  private static func decode<T: CompactDecodable>(_ bytes: [UInt8]) throws(RegistryFailure) -> T {
    guard !isJSON(bytes) else { throw .undecodable("The request is JSON, but this method requires a binary request") }
    do { return try T(decoding: bytes) } catch { throw .undecodable("\(error)") }
  }

  /// Whether a request is a JSON object. Read as a binary one, its `{` would be the length of a name.
  private static func isJSON(_ bytes: [UInt8]) -> Bool {
    // A request that is only a name, with its length before it, may happen to be JSON.
    bytes.first { ![9, 10, 13, 32].contains($0) } == UInt8(ascii: "{") && bytes[0] != bytes.count - 1
      && (try? JSON(parsing: bytes)) != nil
  }

  /// Parses a JSON request. An empty request means `{}`.
  static func json(_ bytes: [UInt8]) throws(RegistryFailure) -> JSON {
    do { return bytes.isEmpty ? .object(JSONObject()) : try JSON(parsingExactly: bytes) } catch {
      throw .undecodable("\(error)")
    }
  }
}

extension WriteBatch {
  fileprivate mutating func appendPlain(_ change: Change) throws {
    if try isNew(.changes([change])) { try appendEach([change]) }
  }

  mutating func entry(_ name: String) throws -> Entry? {
    try record(of: .entries, key: RegistryView.key(name)).flatMap { Entry($0) }
  }
}
