/// An invariant of the simulation was broken.
public struct Violation: Error, Sendable, CustomStringConvertible {
  /// What happened, in one line.
  public let description: String

  init(_ description: String) { self.description = description }
}
