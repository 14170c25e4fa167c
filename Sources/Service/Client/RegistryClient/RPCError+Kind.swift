public import ProtomuxRPC
import RegistryCalls

extension RPCError {
  /// What a program can do about the failure of a call to a node. The code of the `cause` tells more.
  public enum Kind: Sendable {
    /// The record is not as the condition of the write wants it. Nothing has changed.
    case conditionFailed
    /// The call is valid, but a right, a unique index, an operation or the state of the database does not allow it.
    case refused
    /// The node is lost, stops, or lacks a majority. A write may have been stored. Try again, or at another node.
    case unavailable
    /// The task was cancelled. A write may have been stored.
    case cancelled
    /// The request is wrong, or the node is faulty.
    case fault
  }

  public var kind: Kind {
    if self == .cancelled { return .cancelled }
    if !RetryPolicy.Failure(self).isAnswer { return .unavailable }
    guard let known = FailureCode(cause?.code) else { return .fault }
    return switch known.kind {
    case .refusal: known == .conditionFailed ? .conditionFailed : .refused
    case .temporary: .unavailable
    case .fault: known == .noSuchRecord ? .refused : .fault
    }
  }

  /// This error, or Swift's `CancellationError` if the call was cancelled.
  package var orCancellation: any Error { self == .cancelled ? CancellationError() : self }
}
