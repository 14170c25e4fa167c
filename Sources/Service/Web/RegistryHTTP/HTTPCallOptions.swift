import HTTP
import Registry
import RegistryNode

/// The options of an HTTP request: `consistency`, `wait`, and the headers `Idempotency-Key` and `Prefer`.
struct HTTPCallOptions: Sendable {
  /// What a request does. Only requests about records wait for a majority by default.
  enum Subject { case readingRecords, writingRecords, other }

  static let representation = "return=representation"

  private(set) var call: CallOptions
  /// Whether the client would like to get what it has written (RFC 7240).
  let prefersRecords: Bool

  init(
    _ request: HTTPRequest, _ query: Parameters, path: String, _ subject: Subject, _ defaults: CallDefaults
  ) throws(Refusal) {
    prefersRecords = (request.fields["Prefer"] ?? "").split(separator: ",").contains {
      $0.prefix { $0 != ";" }.filter { !" \t\"".contains($0) }.lowercased() == Self.representation
    }
    let (wait, named) = (
      try query.value("wait", WriteWait.init(named:)), try query.value(Resource.consistency, Consistency.init(named:))
    )
    if wait == .signed, named != nil {
      throw .badRequest("the parameter \"consistency\" cannot be combined with wait=signed")
    }
    let consistency: Consistency =
      switch subject {
      case _ where wait == .signed: .settled
      // A state that the client names does not change.
      case .readingRecords: named ?? (query.option("at") == nil ? defaults.consistency : .local)
      // A client may send its choice for reads with every request. The node refuses the other levels for a write.
      case .writingRecords: named == .signed || named == .fresh ? .fresh : (wait ?? defaults.wait).consistency
      case .other: named.flatMap { $0 == .current ? nil : $0 } ?? .local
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

  /// The consistency at which to read the schema for a request that cannot be read as a whole.
  static func consistency(ofUnread request: HTTPRequest, _ defaults: CallDefaults) -> Consistency {
    let given = (try? RequestTarget(request.target))?.parameters.first {
      ["wait", Resource.consistency].contains($0.name)
    }
    let asked =
      given.flatMap {
        $0.name == "wait" ? (try? WriteWait(named: $0.value))?.consistency : try? Consistency(named: $0.value)
      }
      ?? (Resource.need(of: request.method) == .read ? defaults.consistency : defaults.wait.consistency)
    return asked == .settled ? .fresh : asked
  }

  /// These options, for a read whose state is chosen.
  func reading(_ consistency: Consistency) -> Self {
    var options = self
    options.call.consistency = consistency
    return options
  }

  var consistency: Consistency { call.consistency }
  /// Whether a write is answered with its outcome, if a majority signs it.
  var waits: Bool { consistency == .settled || consistency == .current }
}

extension Step {
  /// This step with a consistency, so that its first call waits for a state that it may show.
  func reading(_ consistency: Consistency) -> Step {
    guard case .ask(var call, let next) = self else { return self }
    call.options = CallOptions(consistency)
    return .ask(call, next)
  }
}
