package import JSON
package import ProtomuxRPC
package import RegistryCalls
import Synchronization

/// Makes the calls of one program to one node with JSON, also those of methods that are binary. It keeps the node's definition.
package final class JSONCalls: Sendable {
  package typealias Send = (_ method: String, _ request: [UInt8]) async throws(RPCError) -> [UInt8]

  private let last = Mutex<Definition?>(nil)

  package init() {}

  /// The one that the node has last described. A newer one only adds to it.
  package var definition: Definition? { last.withLock { $0 } }

  /// - Parameter name: may have terms.
  package func call(_ name: String, _ request: JSON, send: Send) async throws(RPCError) -> JSON {
    var bare = name
    _ = CallTerms(takenFrom: &bare)
    var binary = RegistryMethod.named(bare)
    // Another database may have a collection `entry`.
    if binary != nil, NodeMethod(rawValue: bare) == nil {
      if definition == nil { try await describe(send) }
      if definition?.isRegistry == false { binary = nil }
    }
    let bytes: [UInt8]
    do { bytes = try binary?.bytes(ofRequest: request) ?? request.utf8() } catch {
      throw .requestFailed(RPCError.Cause("\(error)", code: FailureCode.badRequest.rawValue))
    }
    let reply: [UInt8]
    do { reply = try await send(name, bytes) } catch {
      // Only a registry is that old, or of the workshop.
      if name == NodeMethod.describe.rawValue, error.code == .unknownMethod { last.withLock { $0 = .registry } }
      throw error
    }
    do {
      if bare == NodeMethod.describe.rawValue { try? keep(reply) }
      return try binary?.json(ofReply: reply) ?? (reply.isEmpty ? .null : JSON(parsingExactly: reply))
    } catch {
      throw RPCError(.decodeError, "the server's reply cannot be read: \(error)")
    }
  }

  private func describe(_ send: Send) async throws(RPCError) {
    do { _ = try await call(NodeMethod.describe.rawValue, [:], send: send) } catch {
      if definition == nil { throw error }
    }
  }

  private func keep(_ text: [UInt8]) throws {
    guard definition?.text != text else { return }
    let new = try Definition(text: text)
    last.withLock { $0 = new }
  }
}
