public import Hypercore

/// A log that reports its own changes to the base.
public protocol ObservableLog: CausalLog {
  /// Calls `body` after every change, until the returned object is released.
  func observe(_ body: @escaping () -> Void) throws -> AnyObject
}

extension Hypercore: ObservableLog {
  /// Calls `body` after every commit of this process that changes the log.
  public func observe(_ body: @escaping () -> Void) throws -> AnyObject {
    let session = try session(isReadOnly: true)
    session.onEvent = { _ in body() }
    return session
  }
}
