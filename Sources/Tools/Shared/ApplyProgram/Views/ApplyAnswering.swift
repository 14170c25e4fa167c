/// Answers batches: a program, or two that are compared.
public protocol ApplyAnswering: AnyObject {
  var views: [String] { get }
  var nodeLimit: Int { get }

  /// Applies nodes.
  ///
  /// - Parameters:
  ///   - nodes: the nodes in order. Atomic batches must be complete.
  ///   - views: all views before the first node, in the order of ``views``. Appends the blocks of the answers to them.
  ///   - isResuming: whether the views differ from the result of the last call.
  /// - Returns: results for the first nodes, at least one: for all of them, or up to one that may change which nodes
  ///   follow.
  /// - Throws: ``ApplyProgramError``, and errors of reading the views.
  func answer(_ nodes: [ApplyNode], views: [ApplyView], isResuming: Bool) throws -> [ApplyResult]
}

extension ApplyAnswering {
  public var nodeLimit: Int { ApplyLimits.nodeCount }
}
