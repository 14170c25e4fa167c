package import ByteCoding

/// The newest card of each node, and when this node last heard of it.
package struct CardTable {
  package struct Entry {
    package var card: NodeCard
    /// When a freshly written card last arrived; nil when this node or a peer only remembered cards.
    var heardTime: UInt64?
    /// The sequence of that fresh card.
    var heardSequence: UInt64 = 0
    /// When the last connection to the node ended.
    var lossTime: UInt64?
    var isSaved = false
    /// Whether the card's statement was reported to the application.
    var isIntroduced = false
    /// Whether the node's silence was reported to the application.
    var isToldSilent = false
  }

  package private(set) var entries: [Fixed32: Entry] = [:]

  package subscript(writer: Fixed32) -> Entry? { entries[writer] }

  /// The writers in a fixed order, so that every run behaves the same.
  var writers: [Fixed32] { entries.keys.sorted(by: <) }

  /// Stores a card that is newer than the known one.
  ///
  /// - Parameter isNews: whether the card was written a moment ago.
  mutating func put(_ card: NodeCard, isNews: Bool, now: UInt64) {
    var entry = entries[card.writer] ?? Entry(card: card)
    if entry.card.sealed.statement != card.sealed.statement { (entry.isSaved, entry.isIntroduced) = (false, false) }
    // A remembered card may be the last one of a node that is gone. Unless the store gets that card, its signature is
    // checked again after each start.
    if !isNews { entry.isSaved = false }
    entry.card = card
    entries[card.writer] = entry
    if isNews { heard(card.writer, now: now) }
  }

  /// Notes that the known card of a writer was written a moment ago. Each card counts once, however many peers send
  /// it.
  mutating func heard(_ writer: Fixed32, now: UInt64) {
    guard let entry = entries[writer], entry.heardSequence < entry.card.sealed.sequence else { return }
    entries[writer]?.heardTime = now
    entries[writer]?.heardSequence = entry.card.sealed.sequence
  }

  /// Notes that the store holds the statement of a writer's known card.
  mutating func saved(_ writer: Fixed32) { entries[writer]?.isSaved = true }

  /// Notes that the last connection to the node with this server key ended.
  mutating func lost(server: Fixed32, now: UInt64) {
    for (writer, entry) in entries where entry.card.server == server { entries[writer]?.lossTime = now }
  }

  /// Returns the cards with a statement that has not been reported yet, and marks them as reported.
  mutating func introduce() -> [NodeCard] {
    let new = writers.filter { entries[$0]?.isIntroduced == false }
    for writer in new { entries[writer]?.isIntroduced = true }
    return new.compactMap { entries[$0]?.card }
  }

  mutating func told(_ writer: Fixed32, isSilent: Bool) { entries[writer]?.isToldSilent = isSilent }

  mutating func remove(_ writer: Fixed32) { entries[writer] = nil }

  /// Whether a node is up.
  ///
  /// - Parameter listeningSince: when the first of the current peers connected; nil without peers.
  func presence(
    of writer: Fixed32, now: UInt64, listeningSince: UInt64?, _ settings: CardExchange.Settings
  ) -> NodePresence {
    guard let entry = entries[writer] else { return .unknown }
    guard let heard = entry.heardTime, heard + settings.silenceMilliseconds > now else {
      return listeningSince.map { $0 + settings.silenceMilliseconds > now } == true ? .checking : .silent
    }
    // After its connection ended, the node may still be heard of through other peers. Until they have renewed their
    // cards, they may pass on a card that the node wrote before.
    guard let loss = entry.lossTime, loss + settings.renewalMilliseconds >= heard else { return .up }
    return loss + settings.lossMilliseconds > now ? .checking : .silent
  }
}
