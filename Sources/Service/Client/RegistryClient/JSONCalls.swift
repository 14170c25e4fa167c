package import JSON
import ProtomuxRPC
package import RegistryCalls
import Synchronization

/// Makes the calls of one program to one node with JSON, also those of methods that are binary. It keeps the node's definition.
package final class JSONCalls: Sendable {
  private let last = Mutex<Definition?>(nil)

  package init() {}

  /// The schema that the node last sent. A newer one only adds to it.
  package var definition: Definition? { last.withLock { $0 } }

  /// - Parameter name: the method, with its call options.
  package func call(_ name: String, _ request: JSON, to node: any CallTarget) async throws -> JSON {
    var bare = name
    let options = CallOptions(takenFrom: &bare)
    var binary = RegistryMethod.named(bare)
    // Another database may have a collection `entry`.
    if binary != nil, NodeMethod(rawValue: bare) == nil {
      if definition == nil { try await describe(node) }
      if definition?.isRegistry == false { binary = nil }
    }
    if binary != nil, EntryQuery.isNeeded(bare, request) {
      let query: JSON
      do { query = try EntryQuery.request(request) } catch {
        throw RPCError.requestFailed(RPCError.Cause("\(error)", code: FailureCode.badRequest.rawValue))
      }
      return try await UnconfirmedRead.converting {
        try await call(options.method(EntryQuery.sentMethod), query, to: node)
      } with: {
        EntryQuery.reply($0)
      }
    }
    return try await UnconfirmedRead.converting {
      try await node.call(name, Self.bytes(of: request, for: binary))
    } with: { reply in
      if bare == NodeMethod.describe.rawValue { keep(reply) }
      return try Self.json(of: reply, from: binary)
    }
  }

  func describe(_ node: any CallTarget) async throws(RPCError) {
    do { keep(try await node.answer(NodeMethod.describe.rawValue, [])) } catch {
      guard error.code == .unknownMethod else { throw error }
      assumeRegistry()
    }
  }

  /// Assumes the registry's schema for a node without `describe`. Such nodes, early or in JavaScript, serve no other.
  package func assumeRegistry() { last.withLock { $0 = .registry } }

  private func keep(_ text: [UInt8]) {
    guard definition?.text != text, let new = try? Definition(text: text) else { return }
    last.withLock { $0 = new }
  }

  private static func bytes(of request: JSON, for binary: RegistryMethod?) throws(RPCError) -> [UInt8] {
    do { return try binary?.bytes(ofRequest: request) ?? request.utf8() } catch {
      throw .requestFailed(RPCError.Cause("\(error)", code: FailureCode.badRequest.rawValue))
    }
  }

  private static func json(of reply: [UInt8], from binary: RegistryMethod?) throws(RPCError) -> JSON {
    do { return try binary?.json(ofReply: reply) ?? (reply.isEmpty ? .null : JSON(parsingExactly: reply)) } catch {
      throw RPCError(.decodeError, "the server's reply cannot be read: \(error)")
    }
  }
}
