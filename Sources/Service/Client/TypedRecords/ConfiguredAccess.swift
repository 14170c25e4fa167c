import JSON
import ProtomuxRPC
import RegistryCalls
import RegistryClient

/// A database with what a program has asked of its calls. All typed calls go through it.
struct ConfiguredAccess: DatabaseAccess {
  private var database: any DatabaseAccess
  private let known: JSONCalls?
  var options = ClientOptions()

  init(_ database: some DatabaseAccess) {
    if let same = database as? ConfiguredAccess {
      self = same
    } else {
      // The terms of a client become ours, so that a single call can have others.
      let client = database as? RegistryClient
      self.database = (client?.reading(.local) as RegistryClient?) ?? database
      (options, known) = (client?.options ?? ClientOptions(), (database as? any KnownDatabase)?.jsonCalls)
    }
  }

  func call(_ method: String, json request: JSON) async throws -> JSON {
    try await call(method, request, asked: request, .auto)
  }

  private func call(_ method: String, _ request: JSON, asked: JSON, _ wait: WriteWait) async throws -> JSON {
    try await options.call(method, json: asked, wait: wait) { name in
      // The database would apply its own defaults to a plain name.
      let isPlainWrite = name == method && !name.contains("/") && RegistryMethod.writes(name)
      return try await database.call(isPlainWrite ? "\(Consistency.local)/\(name)" : name, json: request)
    }
  }

  func waitUntilSigned(_ reply: JSON) async throws(RPCError) { try await database.waitUntilSigned(reply) }

  /// - Parameter consistency: in place of the program's.
  func read(_ method: String, _ request: JSON = [:], _ consistency: Consistency? = nil) async throws -> JSON {
    var access = self
    if let consistency { access.options.consistency = consistency }
    do { return try await access.call(method, json: request) } catch let error as RPCError {
      throw error.orCancellation
    }
  }

  /// A read whose result is checked later, or does no harm if it is out of date.
  func readEvenIfUnconfirmed(
    _ method: String, _ request: JSON = [:], _ consistency: Consistency? = nil
  ) async throws -> JSON {
    do { return try await read(method, request, consistency) } catch let read as UnconfirmedRead {
      return read.answer as? JSON ?? .null
    }
  }

  /// - Parameter asked: the request before stored values were added to it.
  func send(_ method: String, _ request: JSON, asked: JSON? = nil, _ wait: WriteWait) async throws -> JSON {
    var access = self
    if wait == .signed, let client = database as? RegistryClient { access.database = client.isolatingWrites() }
    do {
      let reply = try await access.call(method, request, asked: asked ?? request, wait)
      if wait == .signed { try await access.waitUntilSigned(reply) }
      return reply
    } catch let error as RPCError {
      throw error.orCancellation
    }
  }

  /// The reply of a write in the final order; null if it has none.
  ///
  /// - Parameter answer: what the write has returned.
  func reply(after answer: JSON) async throws -> JSON {
    let isTicket = !answer.isNull && Decision(answer) == nil
    return try await (isTicket ? read(NodeMethod.outcome.rawValue, answer, .local) : answer)["reply"] ?? .null
  }

  /// Runs `body` with the last definition that the node has described, and if that fails, with its present one.
  func withDefinition<R>(_ wait: WriteWait = .auto, _ body: (Definition) throws -> R) async throws -> R {
    if let last = known?.definition, let result = try? body(last) { return result }
    let definition = try await describe(.local)
    do { return try body(definition) } catch  where wait != .stored {
      return try await body(describe(wait.consistency))
    }
  }

  private func describe(_ consistency: Consistency) async throws -> Definition {
    do {
      let name = CallOptions(options.consistency == .fresh ? .fresh : consistency).method(NodeMethod.describe.rawValue)
      let text = try await readEvenIfUnconfirmed(name, [:], .local)
      return try known?.definition ?? Definition(text: text.utf8())
    } catch let error as RPCError where error.code == .unknownMethod {
      known?.assumeRegistry()
      return .registry
    }
  }
}
