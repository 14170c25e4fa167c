package import AutobaseOrder
package import ByteCoding
import Hyperbee
package import Hypercore
import HypercoreCrypto

/// The signed state of a database from which logs go on that lack their beginning (docs/adr/0018).
///
/// It is never before the last forced replacement of the indexers, so the operations on members decide all later indexers.
package final class SignedStart {
  package let system: PartialLog
  package let view: PartialLog
  package let info: SystemInfo
  /// All current and former members.
  package let members: [Fixed32: Member]

  /// - Throws: `LogError.blockNotAvailable` if a record of the state is missing.
  package init(system: PartialLog, view: PartialLog) throws {
    guard let info = try Self.info(of: system), info.viewLength == view.length, !info.indexers.isEmpty else {
      throw AutobaseError.corrupt("the view and the system core are not of one state")
    }
    try view.walkTree()
    (self.system, self.view, self.info) = (system, view, info)
    members = Dictionary(try SystemView.members(in: Hyperbee(system)).map { ($0.key, $0.member) }) { $1 }
  }

  private static func info(of system: PartialLog) throws -> SystemInfo? {
    try system.length > 1 ? SystemView.info(at: system.length, Hyperbee(system)) : nil
  }

  /// How many nodes of a log the state includes.
  package func length(of writer: Fixed32) -> UInt64 { members[writer]?.length ?? 0 }

  // MARK: Finding

  /// The oldest suitable state, or else the newest.
  fileprivate static func find(_ search: OrderStart, system: PartialLog, view: PartialLog) throws -> SignedStart {
    func state(at length: UInt64) throws -> SignedStart {
      try SignedStart(
        system: system.prefix(length), view: view.prefix(info(of: system.prefix(length))?.viewLength ?? 0))
    }
    let lowest = try (system: system.firstStored(below: search.end), view: view.firstStored(below: view.length))
    let oldest = try search.signedLength { length, info in
      length > lowest.system && info.viewLength >= lowest.view
        && info.encryptionLength == search.endInfo.encryptionLength
    }
    do { return try state(at: oldest ?? search.end) } catch LogError.blockNotAvailable {
      return try state(at: search.end)
    }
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
    let isDatabase = info.views.isEmpty || info.views.count == 1 && (try? Hyperbee.isHyperbee(view)) == true
    let start = try search.areLogsWhole || !isDatabase ? nil : find(search, system: system, view: view)
    return (Dictionary(members.map { ($0.key, $0.member) }) { $1 }, start)
  }

  // MARK: Going on

  /// The order of what the logs hold after this state.
  package func history(
    of logs: [(key: Fixed32, log: any ReadableLog)], epochs: [IndexerEpoch], keptBytes: Int
  ) throws -> OrderHistory {
    let input = OrderWalk.Input(
      logs.map(\.key), epochs, from: try GraphStart(Hyperbee(system), at: system.length, info), length: length,
      source: { key in PlainMessages(log: logs.first { $0.key == key }?.log ?? MemoryLog()) })
    return try OrderHistory(input, keptBytes: keptBytes)
  }

  /// Gives a new base in memory the members and heads of this state, but no views, and a system view of its own.
  package func seed(_ base: Autobase, in storage: MemoryBaseStorage) throws {
    var own = info
    (own.version, own.views, own.encryptionLength, own.entropy) = (1, [], 0, nil)
    try base.writing {
      for (key, member) in members {
        try base.system.bee.put(SystemView.memberKey(key), member.encoded())
        // Nothing is signed here, so any manifest will do.
        (storage.writerLog(key).offset, storage.writerLog(key).manifest) = (member.length, Manifest(publicKey: key))
      }
      try base.system.bee.put(SystemView.infoKey, own.encoded())
    }
    try base.system.reset()
    base.tip.begin(at: base.length, own)
    try base.restart()
    try base.flush([])
  }
}

extension SystemInfo {
  fileprivate var viewLength: UInt64 { views.first?.length ?? 0 }
}

private struct PlainMessages: MessageSource {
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
    if let start, start.info.encryptionLength != indexedInfo.encryptionLength { return true }
    return try system.allMembers(at: min(signedLength, indexedLength)).contains { key, member in
      let next = reached(key) ?? start?.length(of: key) ?? 0
      return try next < member.length && messages(of: key).log.firstStored(below: member.length) > next
    }
  }
}
