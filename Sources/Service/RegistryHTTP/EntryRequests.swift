import CompactEncoding
import HTTP
import HypercoreCrypto
import JSON
import Registry
import RegistryNode

/// The requests about one entry. Each is a call of a method of the registry.
struct EntryRequests {
  let name: String
  let request: HTTPRequest
  let right: RegistryRights.Need

  var step: Step {
    switch request.method {
    case "PUT": put()
    case "DELETE": delete()
    default: get()
    }
  }

  private func get() -> Step {
    let call = RegistryService.Call(right: right, method: "get-entry", value: EntryName(name).encoded())
    return .ask(call) { [name, request] result in
      .answering {
        guard let entry = try EntryResult(decoding: result.refusing()).entry else { throw Refusal.noEntry(name) }
        let tag = try Self.tag(entry)
        guard !EntityTag.isKnown(tag, to: request.fields) else { return HTTPResponse(.notModified, ["ETag": tag]) }
        return .json(try EntryForm.json(entry), .ok, ["ETag": tag])
      }
    }
  }

  /// The tag of an entry depends on its content alone.
  static func tag(_ entry: Entry) throws -> String { "\"\(ViewState.hash(Blake2b.hash(entry.encoded())))\"" }

  private func put() -> Step {
    .continuing {
      let entry = try EntryForm.entry(request, named: name)
      let before = Before()
      let call = RegistryService.Call(
        right: right, method: "ensure-entry", value: entry.encoded(), condition: condition(before))
      return .ask(call) { result in
        .answering {
          _ = try result.refusing()
          let fields: HTTPFields = ["ETag": try Self.tag(entry)]
          return .json(try EntryForm.json(entry), before.exists ? .ok : .created, fields)
        }
      }
    }
  }

  private func delete() -> Step {
    let call = RegistryService.Call(
      right: right, method: "delete-entry", value: EntryName(name).encoded(), condition: condition(Before()))
    return .ask(call) { result in
      .answering {
        _ = try result.refusing()
        return HTTPResponse(.noContent)
      }
    }
  }

  /// What the call found before it wrote. It is asked and answered on one thread.
  private final class Before: @unchecked Sendable {
    var exists = false
  }

  /// Checks `If-Match` and `If-None-Match` in the transaction of the call.
  private func condition(_ before: Before) -> EntryCondition {
    let wanted = request.fields["If-Match"]
    let unwanted = request.fields["If-None-Match"]
    let mustExist = request.method == "DELETE"
    return EntryCondition(name) { [name] (entry) throws(RegistryFailure) in
      before.exists = entry != nil
      let tag = entry.flatMap { try? Self.tag($0) }
      if let wanted, !(tag.map { EntityTag.isNamed($0, in: wanted) } ?? false) {
        throw .refused(
          tag.map { "the entry \(name) has changed; its tag is now \($0)" } ?? "there is no entry \(name)",
          code: "PRECONDITION_FAILED")
      }
      if let unwanted, let tag, EntityTag.isNamed(tag, in: unwanted) {
        throw .refused("there already is an entry \(name)", code: "PRECONDITION_FAILED")
      }
      if mustExist, entry == nil { throw .refused("there is no entry \(name)", code: "NO_SUCH_ENTRY") }
    }
  }
}

extension Refusal {
  static func noEntry(_ name: String) -> Refusal { Refusal(.notFound, "NO_SUCH_ENTRY", "there is no entry \(name)") }
}

extension Result where Success == [UInt8], Failure == RegistryFailure {
  /// The reply of a call.
  func refusing() throws(Refusal) -> [UInt8] {
    switch self {
    case .success(let reply): return reply
    case .failure(let failure): throw Refusal(failure)
    }
  }
}
