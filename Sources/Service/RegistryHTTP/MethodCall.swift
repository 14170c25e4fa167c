import ByteCoding
import CompactEncoding
import HTTP
import HypercoreCrypto
import Hyperschema
import JSON
import RegistryNode
import SchemaJSON

/// Answers `POST /calls/METHOD`: a call of any method, with requests and replies as `rpc-call` takes and prints them.
struct MethodCall {
  let name: String
  let request: HTTPRequest
  let right: RegistryRights.Need
  /// The methods that commands answer. Their requests and replies are any bytes.
  let commands: [String]

  var step: Step {
    .continuing {
      if commands.containsExactly(name) { return .run(method: name, value: request.body) }
      guard let method = RegistryMethod.named(name) else {
        let known = (RegistryMethod.all.map(\.name) + commands).joined(separator: ", ")
        throw Refusal(.notFound, "UNKNOWN_METHOD", "there is no method \(name); there are: \(known)")
      }
      if method.need != .read, (request.fields["If-Match"] ?? request.fields["If-None-Match"]) != nil {
        throw Refusal.badRequest("a call takes no If-Match or If-None-Match; PUT and DELETE of /entries/NAME do")
      }
      let call = RegistryService.Call(right: right, method: name, value: try value(method))
      return .ask(call) { result in .answering { try response(method, result.refusing()) } }
    }
  }

  private func value(_ method: RegistryMethod) throws -> [UInt8] {
    guard case .type(let type) = method.request else { return [] }
    var json = try JSONBody.parse(request)
    // Entries name this member in another way.
    if type == "@registry/drive-key", var object = json.object, let key = object["driveKey"] {
      object["driveKey"] = nil as JSON?
      object["key"] = key
      json = .object(object)
    }
    do {
      return try EntryForm.types.encoding(type).encode(EntryForm.types.value(json, type, isStrict: true))
    } catch {
      throw Refusal.badRequest("\(name): \(error)")
    }
  }

  private func response(_ method: RegistryMethod, _ reply: [UInt8]) throws -> HTTPResponse {
    guard case .type(let type) = method.reply else {
      return reply.isEmpty ? HTTPResponse(.noContent) : .json(reply)
    }
    var json = try EntryForm.types.json(
      EntryForm.types.encoding(type).decode(reply), type, keyText: { KeyIdentifier.encode($0) })
    if type == "@registry/entry-result" {
      guard let entry = json["entry"] else { throw Refusal(.notFound, "NO_SUCH_ENTRY", "there is no such entry") }
      json = entry
    }
    return .json(json)
  }
}
