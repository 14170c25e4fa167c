import Autobase
public import ByteCoding
import Corestore
public import JSON

/// Something that a node waits for, and what to do about it.
public struct NodeWait: Sendable, Hashable {
  /// A word that programs can rely on. `registry-admin(1)` lists them all.
  public var reason: String
  public var text: String
  public var keys: [Fixed32]
  /// How many of ``keys`` are enough to end the wait.
  public var needed: Int?
  /// False if ``text`` continues the words "waits for".
  private var isSentence = false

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
  package init(_ reason: NodeStatus.Reason, _ text: String, from keys: [Fixed32] = [], needed: Int? = nil) {
    self.init(reason.rawValue, text, from: keys, needed: needed)
  }

  /// ``reason`` as a known case; nil if it comes from another program or a later release.
  package var knownReason: NodeStatus.Reason? { NodeStatus.Reason(rawValue: reason) }

  /// The same, with a ``text`` that is a sentence already.
  package var asSentence: NodeWait {
    var wait = self
    wait.isSentence = true
    return wait
  }

  /// The text as it can stand alone, in a message or a list of problems.
  package var sentence: String { isSentence ? text : "the node waits " + (text.hasPrefix("to ") ? "" : "for ") + text }

  /// The JSON of an item in `problems`.
  package func problemJSON(_ name: (Fixed32) -> String) -> JSON {
    var object = json(name).object ?? JSONObject()
    object["sentence"] = .string(sentence)
    return .object(object)
  }

  package var severity: NodeStatus.Reason.Severity { knownReason?.severity ?? .harmless }

  /// Whether an operator must solve the problem. Waiting for a vote, for example, ends by itself.
  public var isLasting: Bool { severity >= .needsOperator }

  public static let recoveryAdvice =
    "if no peer has any data of the database, restore a backup, or create a new registry in a new folder"

  /// For a node that is not a member, and reaches no member that could add it.
  package static let newClusterAdvice =
    "if all members are lost for good, the only way to get a node that can "
    + "write is to restore a backup with --new-cluster"

  /// The harmless remedy for members that run, but no longer find each other. It comes before any advice on lost members.
  package static let newAddressAdvice =
    "if members have new addresses, start this node with --peer KEY@ADDRESS for each of them"

  static func ownKey(_ reason: String) -> String {
    "this node acts as the creator of a registry, and uses its own key as the base key\(reason) stop the node, "
      + "delete store.db, and run `registry-admin init --base KEY` with the base key that the other members show"
  }

  /// What is wrong with a foreign peer, and what to do.
  package static let foreignAdvice =
    "that peer is connected, but has none of this registry's logs; correct --peer, or join the "
    + "peer's registry by starting with a new --store and with --base KEY"

  /// Converts what a base waits for into an operator's words; nil when it waits for nothing.
  init?(_ wait: AutobaseStatus.Wait, of base: Fixed32, _ name: (Fixed32) -> String) {
    let text = wait.text(name)
    switch wait {
    case .nothing: return nil
    case .firstNode: self.init(.firstNode, text, from: [base])
    case .indexerNode(let indexers):
      let names = indexers.map(name).joined(separator: ", ")
      self.init(.indexerNode, "an indexer (\(names)) to vote for the newest writes", from: indexers)
    case .votes(let indexers, let count): self.init(.votes, text, from: indexers, needed: count)
    case .signatures(let indexers, let count): self.init(.signatures, text, from: indexers, needed: count)
    case .indexing: self.init(.indexing, "this node to catch up with what the indexers have signed")
    case .blocks(let node, nil):
      self.init(.blocks, "the newest writes of \(name(node.key)), up to log entry \(node.length)", from: [node.key])
    case .blocks(let node, let writer?):
      let writes = "the writes of \(name(node.key)) up to log entry \(node.length)"
      self.init(.missingNode, "\(writes), on which the writes of \(name(writer)) depend", from: [node.key])
    case .frozen(let node): self.init(.foreignBlock, text, from: [node.key])
    case .conflict(let log): self.init(.frozen, text, from: [log])
    case .obstacle(.interrupted): self.init(.interrupted, text)
    case .obstacle(.storeFailed): self.init(.store, text)
    case .obstacle(.recovering(length: 0)): self.init(.recovery, text + "; " + Self.recoveryAdvice)
    case .obstacle(.recovering): self.init(.recovery, text + ": " + AppendRefusal(state: .recovering).remedy)
    case .obstacle(.fastForwarding): self.init(.fastForward, text)
    case .obstacle(.missingBlocks): self.init(.viewBlocks, text)
    }
  }
}

extension NodeWait {
  /// The problems that show in the folder of a store: a refused clone, low disk space, and trouble with mirrors or
  /// backups.
  package static func ofStore(in directory: String) -> [NodeWait] {
    let clone = RefusedClone(directory: directory)
    return [
      clone.isNoted ? NodeWait(.clone, "an operator: \(clone)") : nil,
      Room.shortage(directory).map { NodeWait(.diskFull, $0) }
        ?? Room.warning(directory).map { NodeWait(.diskLow, $0) },
      UpstreamNote.stale.wait(in: directory), UpstreamNote.full.wait(in: directory), BackupNotice.wait(in: directory),
    ].compactMap(\.self)
  }
}
