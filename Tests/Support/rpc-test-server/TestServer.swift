import CompactEncoding
import Glibc
import HypercoreCrypto
import ProtomuxRPC
import Registry
import RegistryNode
import Transport

/// A server for tests of callers: a registry in memory, and methods named after their effect.
///
/// `rpc-test-server ADDRESS [SETTING=VALUE]…`, settings: `seed` of its key pair (a number), `die` (ends after that many
/// answers, without sending those of the last batch), `ask` (a method that the server calls at each client that connects;
/// it prints the result). Prints `KEY@ADDRESS` once it listens.
@main
struct TestServer {
  static func main() async throws {
    var arguments = CommandLine.arguments.dropFirst()
    guard let address = arguments.popFirst().flatMap({ TransportAddress($0) }) else { exit(2) }
    let service = MemoryRegistry()
    var seed: UInt64 = 1
    var asked: [String] = []
    for argument in arguments {
      let parts = argument.split(separator: "=", maxSplits: 1).map(String.init)
      guard parts.count == 2 else { exit(2) }
      switch parts[0] {
      case "seed": seed = UInt64(parts[1]) ?? 0
      case "ask": asked.append(parts[1])
      case "die": service.answersLeft = Int(parts[1])
      default: exit(2)
      }
    }
    let keyPair = KeyPair(seed: Blake2b.hash(withUnsafeBytes(of: seed.littleEndian) { Array($0) }))
    let server = try await RPCServer.start(
      on: TransportLoop(), addresses: [address], keyPair: keyPair, service: service
    ) { [asked] peer, connection in
      guard !asked.isEmpty else { return [] }
      let (client, part) = RPCClient.share(connection, serverKey: peer.publicKey)
      for method in asked {
        let entry = Entry(name: "called back", driveKey: Fixed32(), type: "text")
        client.call(method, method == "put-entry" ? entry.encoded() : []) { result in
          switch result {
          case .success(let value): say("\(method): \(String(decoding: value, as: UTF8.self))")
          case .failure(let error): say("\(method) failed: \(error.cause?.code ?? error.message)")
          }
        }
      }
      return [part]
    }
    say("\(KeyIdentifier.encode(keyPair.publicKey))@\(server.addresses[0])")
    while true { pause() }
  }

  private static func say(_ text: String) { _ = (text + "\n").withCString { write(1, $0, strlen($0)) } }
}

/// Answers out of a dictionary. Used on the event loop only, once it serves.
final class MemoryRegistry: RPCService, @unchecked Sendable {
  var answersLeft: Int?
  private var entries: [String: Entry] = [:]

  func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    if let left = answersLeft {
      guard calls.count <= left else { exit(9) }
      answersLeft = left - calls.count
    }
    return calls.map { call in
      do {
        return try answer(call)
      } catch let error as RPCError {
        return .failure(error)
      } catch {
        return .failure(.undecodable(.init("\(error)")))
      }
    }
  }

  private func answer(_ call: RPCCall) throws -> RPCOutcome {
    let value = call.request.value.span.bytes
    switch call.request.method {
    case "put-entry":
      let entry = try Entry(decoding: value)
      entries[entry.name] = entry
      return .value([])
    case "get-entry": return .value(EntryResult(entries[try EntryName(decoding: value).name]).encoded())
    case "list-entries":
      let request = try ListRequest(decoding: value)
      let found = entries.values.sorted { $0.name < $1.name }.filter { $0.name > request.after ?? "" }
      let page = found.prefix(request.effectiveLimit)
      return .value(
        ListResponse(entries: Array(page), next: page.count < found.count ? page.last?.name : nil).encoded())
    case "status":
      let key = Fixed32()
      let length = UInt64(entries.count)
      return .value(
        Status(baseKey: key, localKey: key, viewKey: key, viewLength: length, signedLength: length, software: "test")
          .encoded())
    case "echo": return .value(call.request.value)
    case "fail": return .failure(.requestFailed(.init("no", code: "E_NO", context: "here")))
    case "not-writable": return .failure(.requestFailed(.init("Not writable")))
    case "silence": return .deferred
    case "die": exit(9)
    default: return .failure(.unknownMethod(call.request.method))
    }
  }
}
