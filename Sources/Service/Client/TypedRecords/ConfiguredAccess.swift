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

  func call(_ method: String, json request: JSON) async throws(RPCError) -> JSON {
    try await call(method, request, asked: request, waits: false)
  }

  private func call(_ method: String, _ request: JSON, asked: JSON, waits: Bool) async throws(RPCError) -> JSON {
    try await options.call(method, json: asked, waits: waits) { (name) throws(RPCError) in
      try await database.call(name, json: request)
    }
  }

  func waitUntilSigned(_ reply: JSON) async throws(RPCError) { try await database.waitUntilSigned(reply) }

  /// - Parameter consistency: in place of the program's.
  func read(_ method: String, _ request: JSON = [:], _ consistency: Consistency? = nil) async throws -> JSON {
    var access = self
    if let consistency { access.options.consistency = consistency }
    do throws(RPCError) { return try await access.call(method, json: request) } catch {
      guard error.code == .unknownMethod, consistency == .settled else { throw error.orCancellation }
    }
    // A JavaScript server knows no consistency, and judges by its own state.
    return try await read(method, request, .local)
  }

  /// - Parameter asked: the request before stored values were added to it.
  func send(_ method: String, _ request: JSON, asked: JSON? = nil, _ wait: WriteWait) async throws -> JSON {
    var access = self
    if wait.isSigned, let client = database as? RegistryClient { access.database = client.isolatingWrites() }
    do throws(RPCError) {
      let reply: JSON
      do throws(RPCError) {
        reply = try await access.call(method, request, asked: asked ?? request, waits: wait.isSigned)
      } catch {
        guard wait.isSigned, error.code == .unknownMethod else { throw error }
        reply = try await access.call(method, request, asked: asked ?? request, waits: false)
      }
      if wait.isSigned { try await access.waitUntilSigned(reply) }
      return reply
    } catch {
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
  func withDefinition<R>(_ wait: WriteWait = .stored, _ body: (Definition) throws -> R) async throws -> R {
    if let last = known?.definition, let result = try? body(last) { return result }
    let definition = try await describe(.local)
    do { return try body(definition) } catch  where wait.isSigned { return try await body(describe(.settled)) }
  }

  private func describe(_ consistency: Consistency) async throws -> Definition {
    do {
      let text = try await read(NodeMethod.describe.rawValue, [:], options.consistency == .fresh ? .fresh : consistency)
      return try known?.definition ?? Definition(text: text.utf8())
    } catch let error as RPCError where error.code == .unknownMethod {
      known?.assumeRegistry()
      return .registry
    }
  }
}
