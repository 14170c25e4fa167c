import ByteCoding
import CompactEncoding
import HTTP
import JSON
import Registry
import RegistryNode
import SchemaJSON

/// `POST /calls/METHOD`: a call of any method, with requests and replies as `rpc-call` takes and prints them.
enum MethodCall {
  /// A method that a command answers. Its requests and replies are any bytes.
  case command(String)
  /// A method with binary requests and replies.
  case typed(RegistryMethod)
  case ofDefinition(DatabaseMethod)

  /// - Parameter definition: is asked only for a method that not every node has.
  init(_ name: String, commands: [String], definition: () throws -> Definition) throws {
    let typed = RegistryMethod.named(name)
    if commands.containsExactly(name) {
      self = .command(name)
    } else if let typed, try !Self.isAboutEntries(name) || definition().isRegistry || definition().method(name) == nil {
      self = .typed(typed)
    } else if let method = try definition().method(name) {
      self = .ofDefinition(method)
    } else {
      let known = Self.names(in: try definition(), commands: commands)
      throw Refusal(
        .notFound, "UNKNOWN_METHOD", "unknown method \(name); the methods are: \(known.joined(separator: ", "))")
    }
  }

  /// All methods that a node with this definition has.
  static func names(in definition: Definition, commands: [String]) -> [String] {
    let common = RegistryMethod.all.map(\.name).filter { definition.isRegistry || !isAboutEntries($0) }
    return common + definition.methodNames.filter { !common.contains($0) } + commands
  }

  private static func isAboutEntries(_ name: String) -> Bool {
    name.split(separator: "-").contains { $0 == "entry" || $0 == "entries" }
  }

  var need: RegistryRights.Need {
    switch self {
    case .command: .write
    case .typed(let method): method.need
    case .ofDefinition(let method): method.writes ? .write : .read
    }
  }

  var subject: HTTPCallOptions.Subject {
    let isAboutRecords =
      switch self {
      case .command, .ofDefinition(.describe), .ofDefinition(.outcome): false
      case .typed(let method): Self.isAboutEntries(method.name)
      case .ofDefinition: true
      }
    return !isAboutRecords ? .other : need == .read ? .readingRecords : .writingRecords
  }

  var storesRecords: Bool {
    switch self {
    case .ofDefinition(.put), .ofDefinition(.patch), .ofDefinition(.write): true
    case .typed(let method): ["put-entry", "ensure-entry"].contains(method.name)
    default: false
    }
  }

  var takesBody: Bool { if case .typed(let method) = self { method.request != .nothing } else { true } }

  func step(
    _ request: HTTPRequest, right: RegistryRights.Need, options: HTTPCallOptions, definition: () throws -> Definition
  ) throws -> Step {
    var call: RegistryService.Call
    var answer = WriteAnswer(options: options)
    switch self {
    case .command where ![.local, .settled].contains(options.consistency):
      throw Refusal.badRequest(
        "this method is handled by an external command, so it does not support the parameter \"consistency\"")
    case .command where options.call.countsOnce:
      throw Refusal.badRequest("this method is handled by an external command, so it does not support Idempotency-Key")
    case .command(let name): return .run(method: name, value: request.body)
    case _ where need != .read && (request.fields["If-Match"] ?? request.fields["If-None-Match"]) != nil:
      throw Refusal.badRequest(
        "calls do not support If-Match or If-None-Match; use these headers with PUT or DELETE of a record")
    case .typed(let method):
      if method.name == EntryQuery.method, let json = try? JSONBody.parse(request, isFlat: false),
        EntryQuery.isNeeded(method.name, json), try definition().isRegistry
      {
        call = .init(right: right, method: EntryQuery.sentMethod, value: try EntryQuery.request(json).utf8())
        return Step.ask(call) { result in
          .answering { .json(EntryQuery.reply(try JSON(parsingExactly: result.refusing()))) }
        }.reading(options.consistency)
      }
      call = .init(right: right, method: method.name, value: try Self.value(method, request))
    case .ofDefinition(.patch(let collection)) where JSONBody.isMergePatch(request):
      let patch = collection.patch(merging: try JSONBody.parse(request, isFlat: false))
      call = .init(right: right, method: DatabaseMethod.patch(collection).name, value: patch.utf8())
      answer.explain = \.ofMergePatch
    case .ofDefinition(.write) where JSONBody.isMergePatch(request):
      let write = try definition().write(merging: JSONBody.parse(request, isFlat: false))
      call = .init(right: right, method: DatabaseMethod.write.name, value: write.utf8())
      answer.explain = \.ofMergePatch
    case .ofDefinition(let method): call = .init(right: right, method: method.name, value: try JSONBody.text(request))
    }
    guard need == .read else {
      if options.prefersRecords, options.waits, storesRecords {
        func applied(_ reply: JSON) -> HTTPResponse {
          .json(Decision(reply: reply).bytes, .ok, ["Preference-Applied": HTTPCallOptions.representation])
        }
        if case .typed = self {
          // An entry is stored as it is sent.
          let entry = try RecordCollection.entries.json(Entry(decoding: call.value).value)
          return answer.step(call) { applied(["records": [entry]]) }
        }
        call.prefersRecords = true
        answer.replied = applied
      }
      if case .typed(let method) = self, method.name == Renaming.method {
        answer.hidesTicket = true
        answer.explain = { Renaming.refusal($0.code, $0.text).map { Refusal(.refused($0.text, $0.code)) } ?? $0 }
      }
      return answer.step(call) { HTTPResponse(.noContent) }
    }
    return Step.ask(call) { result in .answering { try response(result.refusing()) } }.reading(options.consistency)
  }

  private static func value(_ method: RegistryMethod, _ request: HTTPRequest) throws -> [UInt8] {
    guard method.request != .nothing else { return [] }
    let json = try JSONBody.parse(request, isFlat: true)
    do { return try method.bytes(ofRequest: json) } catch { throw Refusal.badRequest("\(method.name): \(error)") }
  }

  private func response(_ reply: [UInt8]) throws -> HTTPResponse {
    if case .ofDefinition(.get(let collection)) = self, reply == JSON.null.utf8() {
      throw Refusal(.notFound, "NO_SUCH_RECORD", "there is no such record in the collection \(collection.name)")
    }
    guard case .typed(let method) = self, let json = try method.json(ofReply: reply) else {
      return reply.isEmpty ? HTTPResponse(.noContent) : .json(reply)
    }
    guard !json.isNull else { throw Refusal(.notFound, "NO_SUCH_ENTRY", "there is no such entry") }
    return .json(json)
  }
}
