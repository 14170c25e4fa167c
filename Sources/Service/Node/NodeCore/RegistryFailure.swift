import Autobase
public import Corestore
import Hypercore
import Registry
package import RegistryCalls

/// Why a call failed, or why a node cannot continue.
///
/// A failed write may still take effect. After `NOT_SIGNED` it is stored and only lacks signatures, and after a failure of the
/// store its commit may have reached the disk. Retry such a write only with an idempotency key.
public enum RegistryFailure: Error, Sendable, Hashable {
  case unknownMethod(String)
  /// The request does not decode as the method's request type.
  case undecodable(String)
  /// The call is malformed, or it is not allowed in the current state.
  case refused(String, code: String)
  /// The call needs a block of a view that is not stored here yet: a fast-forward fetches only the blocks that are
  /// read.
  case missingBlock(String)
  /// The replies to earlier calls have reached their size limit. Repeat the call after reading them.
  case repliesAreLarge
  /// Another process is writing to the store. The caller can try again at once.
  case busy(String)
  /// The store cannot be used: the disk is full or fails, or the store's files are missing or damaged.
  case store(String, remedy: String?, isDamaged: Bool)

  /// The code of ``store(_:remedy:isDamaged:)`` when nothing is damaged, so a later attempt may succeed.
  public static let storeError = FailureCode.storeError.rawValue
  /// The codes of valid calls that this caller or this node may not make, or that the current state does not allow.
  public static let refusals: Set<String> = Set(FailureCode.allCases.filter { $0.kind == .refusal }.map(\.rawValue))

  package static func refused(_ text: String, _ code: FailureCode) -> Self { .refused(text, code: code.rawValue) }
}

extension RegistryFailure {
  /// The code that callers get.
  public var code: String {
    let known: FailureCode
    switch self {
    case .refused(_, let code): return code
    case .unknownMethod: known = .unknownMethod
    case .undecodable: known = .undecodable
    case .missingBlock: known = .catchingUp
    case .busy: known = .storeBusy
    case .repliesAreLarge: known = .busy
    case .store(_, _, let isDamaged): known = isDamaged ? .storeCorrupt : .storeError
    }
    return known.rawValue
  }
}

extension RegistryFailure: CustomStringConvertible {
  public var description: String {
    switch self {
    case .unknownMethod(let method): "there is no method \(method)"
    case .undecodable(let text), .refused(let text, _), .missingBlock(let text), .busy(let text): text
    case .repliesAreLarge:
      "too many bytes of replies are waiting for this caller; read the "
        + "replies to the earlier calls, and then repeat this call"
    case .store(let text, let remedy, _): remedy.map { "\(text); \($0)" } ?? text
    }
  }
}

extension RegistryFailure {
  package init(_ error: any Error) {
    switch error {
    case let failure as RegistryFailure: self = failure
    case let error as FormError: self = .refused("\(error)", .badRequest)
    case let refusal as WriteRefusal: self = .refused("\(refusal)", code: refusal.code.rawValue)
    case let doubt as MembersInDoubt:
      let parts = ["\(doubt)", doubt.patience, "once these members support the operation, run `\(doubt.remedy)`"]
      self = .refused(parts.compactMap(\.self).joined(separator: "; "), .memberInDoubt)
    case let refusal as MemberRefusal: self = .refused(refusal.textForCallers, refusal.code)
    case is LongWork: self = .busy("The node is busy ordering a large number of log entries")
    case is SlowProgram: self = .busy("\(error)")
    case is CannotApply: self = .refused("\(error)", .cannotApply)
    case let refusal as AppendRefusal: self = .refused("Not writable: \(refusal)", .notWritable)
    case AutobaseError.notWritable: self = .refused("\(error)", .notWritable)
    case is AutobaseError: self = .refused("\(error)", .autobaseError)
    case LogError.blockNotAvailable(let index, let length):
      self = .missingBlock("The node is still downloading block \(index) of \(length), which it needs for this request")
    case RegistryNodeError.membersUnknown: self = .missingBlock("\(error)")
    case let error as StoreError where error.category == .temporary: self = .busy("\(error)")
    case let error as StoreError: self.init(error)
    case let error as StoreUnavailable: self = .store(error.problem, remedy: error.remedy, isDamaged: false)
    default: self = .store("\(error)", remedy: nil, isDamaged: true)
    }
  }

  /// A failure of the store, or a timeout while waiting for its lock.
  public init(_ error: StoreError) {
    let canRecover = error.category == .localIO || error.category == .temporary
    self = .store(error.problem, remedy: error.remedy, isDamaged: !canRecover)
  }
}

extension RegistryFailure {
  package static let twoHistories = RegistryFailure.refused(
    "The writes that this node has stored may not take effect, because another "
      + "node has been running with a copy of this node's store", .notWritable)

  package static let shutOut = RegistryFailure.refused(
    "Not writable: the registry is private, and its members do not admit this node", .notWritable)

  package static let stopping = RegistryFailure.refused("The node is stopping", .stopping)

  package static let abandoned = RegistryFailure.refused("The caller has stopped waiting for the reply", .abandoned)
}
