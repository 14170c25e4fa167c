import ByteCoding
import CompactEncoding
import JSON
import RegistryCalls
import SchemaJSON
import Tables

/// Converts the JSON of users to the requests of a method, and its replies back.
protocol MethodCoding: Sendable {
  var kind: CallKind { get }
  /// The members of a request; nil when it is not an object.
  var requestFields: [RequestField]? { get }
  /// Members beside those, which count only in their exact spelling.
  var furtherMembers: [String] { get }
  /// The collection whose records the requests replace, whatever those are.
  var replacedCollection: RecordCollection? { get }

  /// The part of an item of the input that is the request.
  func request(within item: JSON) -> JSON

  /// The members by which the user knows a request, valid or not.
  func label(of json: JSON, within item: JSON) -> JSONObject

  /// Encodes a request. Nil stands for one without members.
  ///
  /// - Parameter isStrict: whether members that the request does not have must be refused.
  func request(_ json: JSON?, isStrict: Bool) throws(FormError) -> CallRequest

  /// Why every node would refuse a request that can be encoded; nil when that depends on the node.
  func certainRefusal(of json: JSON) -> String?

  /// Decodes a reply; nil when it has no content.
  func answer(_ bytes: [UInt8], keyText: (Fixed32) -> String) throws(CallFailure) -> JSON?
}

extension MethodCoding {
  var furtherMembers: [String] { [] }
  var replacedCollection: RecordCollection? { nil }

  func request(within item: JSON) -> JSON { item }

  func certainRefusal(of json: JSON) -> String? { nil }

  /// Whether the method cannot be called without a request.
  var needsRequest: Bool { (try? request(.none, isStrict: true)) == nil }

  /// What a call has come to.
  func outcome(of call: CallRunner.Answered, keyText: (Fixed32) -> String) -> Result<JSON?, CallFailure> {
    if let problem = call.request.problem { return .failure(CallFailure(problem)) }
    switch call.result {
    case .failure(let error):
      var failure = CallFailure(error).naming(call.request.changes)
      if kind.method == Renaming.method, let own = Renaming.refusal(failure.code, failure.message) {
        (failure.code, failure.message) = (own.code.rawValue, own.text)
      }
      return .failure(failure)
    // A write whose outcome is open has no reply yet.
    case .success where kind.effect != .reads && call.request.isUndecided: return .success(.none)
    case .success(let reply) where call.request.asksForRecords && Decision(reply) == nil:
      return .failure(.noRecords)
    case .success(let reply): return Result { () throws(CallFailure) in try answer(reply, keyText: keyText) }
    }
  }
}

extension CallRequest {
  init(body: [UInt8], limit: Int) throws(FormError) {
    guard body.count <= limit else {
      throw FormError("the request is too large: it has \(body.count) bytes, and the limit is \(limit)")
    }
    self.init(body: body)
  }
}
