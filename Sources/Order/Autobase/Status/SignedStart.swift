package import AutobaseOrder
package import ByteCoding
import Hyperbee
package import Hypercore
import HypercoreCrypto

/// The signed state of a database from which logs go on that lack their beginning (docs/internals/adr/0018).
///
/// It is never before the last forced replacement of the indexers, so the operations on members decide all later indexers.
package final class SignedStart {
  /// The system core at one length.
  package struct State {
    package let system: PartialLog
    package let info: SystemInfo
    /// All current and former members.
    package let members: [Fixed32: Member]

    fileprivate init(_ system: PartialLog) throws {
      guard let info = try SignedStart.info(of: system), !info.indexers.isEmpty else {
        throw AutobaseError.corrupt(
          "the system log is damaged: at length \(system.length), it does not list the indexers")
      }
      (self.system, self.info) = (system, info)
      members = Dictionary(try SystemView.members(in: Hyperbee(system)).map { ($0.key, $0.member) }) { $1 }
    }

    /// Whether the state has the effect of a node.
    package func includes(_ node: Checkout) -> Bool { node.length <= members[node.key]?.length ?? 0 }
  }

  /// The state after which the logs and their order go on.
  package let ordered: State
  /// That of the view. It can be later: a compaction keeps more log entries than whole states of the view.
  package let applied: State
  package let view: PartialLog

  /// - Throws: `LogError.blockNotAvailable` if a record of the state is missing.
  package init(system: PartialLog, orderedFrom length: UInt64, view: PartialLog) throws {
    (ordered, applied) = (try State(system.prefix(min(length, system.length))), try State(system))
    self.view = view.prefix(applied.info.viewLength)
    try self.view.walkTree()
  }

  private static func info(of system: PartialLog) throws -> SystemInfo? {
    try system.length > 1 ? SystemView.info(at: system.length, Hyperbee(system)) : nil
  }

  /// How many nodes of a log come before the order.
  package func length(of writer: Fixed32) -> UInt64 { ordered.members[writer]?.length ?? 0 }

  // MARK: Finding

  /// The oldest suitable state, or else the newest.
  fileprivate static func find(_ search: OrderStart, system: PartialLog, view: PartialLog) throws -> SignedStart {
    let lowest = try system.firstStored(below: search.end)
    let first =
      try search.signedLength { $0 > lowest && $1.encryptionLength == search.endInfo.encryptionLength } ?? search.end
    func start(withViewAt length: UInt64) throws -> SignedStart {
      try SignedStart(system: system.prefix(length), orderedFrom: first, view: view)
    }
    if let start = try? start(withViewAt: first) { return start }
    return try start(
      withViewAt: search.signedLength { length, _ in length > first && (try? start(withViewAt: length)) != nil }
        ?? search.end)
  }

  /// The members by the newest system core among copies of logs, and the start if their logs need one. Nil without such a core.
  package static func find(
    views: [PartialLog], writers: [PartialLog]
  ) throws -> (members: [Fixed32: Member], start: SignedStart?)? {
    let states = views.compactMap { log in (try? info(of: log)).map { (log: log, info: $0) } }
    guard
      let (system, info) = states.max(by: {
        ($0.info.encryptionLength, $0.log.length) < ($1.info.encryptionLength, $1.log.length)
      }),
      let members = try? SystemView.members(in: Hyperbee(system))
    else { return nil }
    let log = { (key: Fixed32) in (writers + views).first { $0.key == key } ?? .empty(key) }
    let search = try OrderStart(
      Hyperbee(system), end: system.length, info, members.map(\.key), messages: { PlainMessages(log: log($0)) },
      firstStored: { try log($0).firstStored(below: $1) })
    let view = info.views.first.map { log($0.key).prefix($0.length) } ?? .empty()
    let isDatabase = info.views.isEmpty || info.views.count == 1 && (try? Hyperbee.holdsTree(view)) == true
    let start = try search.areLogsWhole || !isDatabase ? nil : find(search, system: system, view: view)
    return (Dictionary(members.map { ($0.key, $0.member) }) { $1 }, start)
  }

  // MARK: Going on

  /// The order of what the logs hold after this state.
  package func history(
    of logs: [(key: Fixed32, log: any ReadableLog)], epochs: [IndexerEpoch], keptBytes: Int
  ) throws -> OrderHistory {
    let input = OrderWalk.Input(
      logs.map(\.key), epochs, from: try GraphStart(Hyperbee(ordered.system), at: ordered.system.length, ordered.info),
      length: length,
      source: { key in PlainMessages(log: logs.first { $0.key == key }?.log ?? MemoryLog()) })
    return try OrderHistory(input, keptBytes: keptBytes)
  }

  /// Gives a new base in memory the members and heads of this state, but no views, and a system view of its own.
  package func seed(_ base: Autobase, in storage: MemoryBaseStorage) throws {
    var own = ordered.info
    (own.version, own.views, own.encryptionLength, own.entropy) = (1, [], 0, nil)
    try base.writing {
      for (key, member) in ordered.members {
        try base.system.bee.put(SystemView.memberKey(key), member.encoded())
        // Nothing is signed here, so any manifest will do.
        (storage.writerLog(key).offset, storage.writerLog(key).manifest) = (member.length, Manifest(publicKey: key))
      }
      try base.system.bee.put(SystemView.infoKey, own.encoded())
    }
    try base.system.reset()
    base.tip.begin(at: base.length, own)
    try base.restart()
    try base.flush(.none)
  }
}

extension SystemInfo {
  fileprivate var viewLength: UInt64 { views.first?.length ?? 0 }
}

/// The messages of a log whose blocks need no decryption.
struct PlainMessages: MessageSource {
  let log: any ReadableLog
  var length: UInt64 { log.length }
  func message(_ length: UInt64) throws -> OplogMessage { try OplogMessage(decoding: log.block(at: length - 1)) }
}

extension Autobase {
  /// Nil for a base that is encrypted, or has other views than one with this name.
  ///
  /// - Throws: `LogError.blockNotAvailable` while the node fetches the state.
  package func signedStart(view name: String) throws -> SignedStart? {
    let end = min(signedLength, indexedLength)
    guard encryptionKey == nil, userViews.map(\.name) == [name], end > 0 else { return nil }
    // The signed blocks stay while the node goes on.
    func signed(_ view: View, _ length: UInt64) -> PartialLog {
      let log = view.storage.signedLog
      return PartialLog(log, key: view.key, length: length) { try (log as? Hypercore)?.node(at: $0) }
    }
    let search = try OrderStart(self, writers(), end: end)
    return try SignedStart.find(
      search, system: signed(system.view, end), view: signed(userViews[0], search.endInfo.viewLength))
  }

  /// Whether a reader of the logs can only go on from a new start.
  ///
  /// - Parameter reached: how far it has read each log.
  package func needsStart(after start: SignedStart?, reached: (Fixed32) -> UInt64?) throws -> Bool {
    if let start, start.ordered.info.encryptionLength != indexedInfo.encryptionLength { return true }
    return try system.allMembers(at: min(signedLength, indexedLength)).contains { key, member in
      let next = reached(key) ?? start?.length(of: key) ?? 0
      return try next < member.length && messages(of: key).log.firstStored(below: member.length) > next
    }
  }
}
