import HTTP
import Registry
import RegistryNode

/// The options of an HTTP request: `consistency`, `wait=signed`, and the headers `Idempotency-Key` and `Prefer`.
struct HTTPCallOptions: Sendable {
  static let representation = "return=representation"

  let call: CallOptions
  /// Whether the client would like to get what it has written (RFC 7240).
  let prefersRecords: Bool

  init(_ request: HTTPRequest, _ query: Parameters, path: String) throws(Refusal) {
    prefersRecords = (request.fields["Prefer"] ?? "").split(separator: ",").contains {
      $0.prefix { $0 != ";" }.filter { !" \t\"".contains($0) }.lowercased() == Self.representation
    }
    var consistency = try query.waits() ? Consistency.settled : .local
    if let name = query.option(Resource.consistency) {
      guard consistency == .local else {
        throw .badRequest("the parameter \"consistency\" cannot be combined with wait=signed")
      }
      do { consistency = try Consistency(named: name) } catch { throw .badRequest("consistency=\(name): \(error)") }
    }
    guard let key = request.fields["Idempotency-Key"]?.filter({ $0 != "\"" }) else {
      call = CallOptions(consistency)
      return
    }
    guard !key.isEmpty else { throw .badRequest("the Idempotency-Key is empty") }
    // A store from before 0.3.0 has the write only under this id.
    let conditions = ["If-Match", "If-None-Match"].compactMap { name in request.fields[name].map { "\n\(name): \($0)" }
    }
    let id = WriteID(
      key: Array(key.utf8), method: "\(request.method) \(path)" + conditions.joined(), request: request.body)
    call = CallOptions(consistency, id: id, key: WriteKey(key))
  }

  /// Whether a request that cannot be read as a whole asks for a fresh state.
  static func asksForFresh(_ request: HTTPRequest) -> Bool {
    (try? RequestTarget(request.target))?.parameters.contains {
      $0.name == "wait" || $0.name == Resource.consistency && $0.value == Consistency.fresh.description
    } == true
  }

  var consistency: Consistency { call.consistency }
  var waits: Bool { consistency == .settled }
}

extension Step {
  /// This step with a consistency, so that its first call waits for a state that it may show.
  func reading(_ consistency: Consistency) -> Step {
    guard case .ask(var call, let next) = self else { return self }
    call.options = CallOptions(consistency)
    return .ask(call, next)
  }
}
