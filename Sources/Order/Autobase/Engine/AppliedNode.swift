public import ByteCoding

/// One value that `apply` receives.
public struct AppliedNode: Sendable, Hashable {
  /// The writer's core key.
  public let from: Fixed32
  /// 1-based position in the writer's log.
  public let length: UInt64
  /// The application's bytes.
  public let value: [UInt8]
  /// The heads of the graph that the writer knew.
  public let heads: [Checkout]
  /// Whether the node's position is final. The same node may be applied again with a different answer.
  public let isIndexed: Bool
  /// Whether the writer is not a member. The node then counts only if `apply` acknowledges or adds the writer.
  public let isOptimistic: Bool
}

/// The application's code that turns ordered nodes into views.
///
/// It must be deterministic and change only the views and the host: the same node may be applied many times,
/// whenever the order of the tip changes.
public protocol Application: AnyObject {
  /// Names of the views, in the order in which the system lists them.
  var viewNames: [String] { get }
  /// Applies the values of one atomic batch.
  ///
  /// An application that must wait for an answer from elsewhere, without keeping the store locked, throws
  /// ``ApplyPending``. Nothing of the update is stored then, and the caller tries again when the answer is there.
  /// Any other error fails the whole call, and nothing of the update is stored. So ignore values that make no sense
  /// to the application instead of throwing.
  ///
  /// - Parameters:
  ///   - nodes: the values of the batch, in order.
  ///   - host: gives access to the views and members.
  func apply(_ nodes: [AppliedNode], _ host: ApplyHost) throws
}

/// An application that processes many batches at once, and so needs to know the next ones.
public protocol ForesightedApplication: Application {
  /// Announces the atomic batches that ``Application/apply(_:_:)`` will probably receive next, in order. Applying
  /// one of them may change the ones after it.
  func willApply(_ batches: [[AppliedNode]])
}

/// The application is still waiting for an answer: see ``Application/apply(_:_:)``.
public struct ApplyPending: Error, Sendable, Hashable {
  public init() {}
}

/// An application that calls a closure.
public final class ClosureApplication: Application {
  public let viewNames: [String]
  private let body: ([AppliedNode], ApplyHost) throws -> Void

  /// Creates an application with the given views.
  public init(views: [String], apply: @escaping ([AppliedNode], ApplyHost) throws -> Void) {
    viewNames = views
    body = apply
  }

  public func apply(_ nodes: [AppliedNode], _ host: ApplyHost) throws { try body(nodes, host) }
}
