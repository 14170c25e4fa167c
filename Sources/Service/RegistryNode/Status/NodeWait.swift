import Autobase
public import ByteCoding
public import JSON

/// Something that a node waits for, and what to do about it.
public struct NodeWait: Sendable, Hashable {
  /// A word that programs can rely on. `registry-admin(1)` lists them all.
  public var reason: String
  public var text: String
  public var keys: [Fixed32]
  /// How many of them are enough.
  public var needed: Int?

  public init(_ reason: String, _ text: String, from keys: [Fixed32] = [], needed: Int? = nil) {
    self.reason = reason
    self.text = text
    self.keys = keys
    self.needed = needed
  }

  /// The reason as JSON.
  ///
  /// - Parameter name: formats a key.
  public func json(_ name: (Fixed32) -> String) -> JSON {
    var object = JSONObject([("reason", .string(reason)), ("text", .string(text))])
    if !keys.isEmpty { object["from"] = .array(keys.map { .string(name($0)) }) }
    if let needed { object["needed"] = .integer(Int64(needed)) }
    return .object(object)
  }
}

extension NodeWait {
  /// Whether an operator must solve the problem. Waiting for a vote, for example, ends by itself.
  public var isLasting: Bool { Self.lasting.contains(reason) }

  private static let lasting: Set<String> = [
    "bootstrap", "disk-full", "foreign-block", "frozen", "interrupted", "node", "peer", "recovery", "store",
  ]

  public static let recoveryAdvice =
    "if no peer has any of it, restore a backup, or create a new registry in a new folder"

  /// Converts what a base waits for; nil when it waits for nothing.
  init?(_ wait: AutobaseStatus.Wait, of base: Fixed32, _ name: (Fixed32) -> String) {
    var advice = ""
    switch wait {
    case .nothing: return nil
    case .firstNode: (reason, keys) = ("first-node", [base])
    case .indexerNode(let indexers): (reason, keys) = ("indexer-node", indexers)
    case .votes(let indexers, let count): (reason, keys, needed) = ("votes", indexers, count)
    case .signatures(let indexers, let count): (reason, keys, needed) = ("signatures", indexers, count)
    case .indexing: (reason, keys) = ("indexing", [])
    case .blocks(let node, let writer): (reason, keys) = (writer == nil ? "blocks" : "missing-node", [node.key])
    case .frozen(let node): (reason, keys) = ("foreign-block", [node.key])
    case .conflict(let log): (reason, keys) = ("frozen", [log])
    case .obstacle(let obstacle):
      keys = []
      switch obstacle {
      case .interrupted: reason = "interrupted"
      case .storeFailed: reason = "store"
      case .recovering: (reason, advice) = ("recovery", "; " + Self.recoveryAdvice)
      case .fastForwarding: reason = "fast-forward"
      case .missingBlocks: reason = "view-blocks"
      }
    }
    text = wait.text(name) + advice
  }
}
