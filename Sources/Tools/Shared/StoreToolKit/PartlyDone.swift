import Corestore
public import ToolKit

/// An error after part of the work was committed. Repeating the whole command would do that part twice.
public struct PartlyDone: ToolErrorConvertible {
  public let toolError: ToolError

  /// - Parameters:
  ///   - error: the error that ended the work.
  ///   - done: exactly which part is done.
  ///   - next: how to continue from there; nil if the work cannot continue.
  public init(_ error: any ToolErrorConvertible, done: String, next: String?) {
    var problem = error.toolError
    // The store suggests trying again, which is right for one commit, but not for work that is partly done.
    if error is StoreError { problem.hints = [] }
    problem.hints += [done, next].compactMap(\.self)
    toolError = problem
  }
}
