/// The command of a request. The node answers the built-in commands itself, the module on top answers the others; their
/// numbers overlap.
public struct DHTCommand: Hashable, Sendable {
  /// The number on the wire.
  public let number: UInt64
  /// Whether the command belongs to every node.
  public let isBuiltIn: Bool

  /// A command of the module on top.
  public init(_ number: UInt64) {
    self.number = number
    isBuiltIn = false
  }

  init(number: UInt64, isBuiltIn: Bool) {
    self.number = number
    self.isBuiltIn = isBuiltIn
  }

  /// Answered at once, with nothing.
  public static let ping = DHTCommand(number: 0, isBuiltIn: true)
  /// A ping whose answer goes to another port of the sender.
  public static let pingNAT = DHTCommand(number: 1, isBuiltIn: true)
  /// Answered with nodes that are close to the target.
  public static let findNode = DHTCommand(number: 2, isBuiltIn: true)
  /// Says that a node seems to be down.
  public static let downHint = DHTCommand(number: 3, isBuiltIn: true)
  /// A ping that is answered after a while.
  public static let delayedPing = DHTCommand(number: 4, isBuiltIn: true)
}
