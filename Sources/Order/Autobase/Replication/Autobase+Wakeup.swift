import AutobaseOrder
public import ByteCoding
import Hypercore

/// Lets peers tell each other which writers have new nodes, so that they need not replicate all logs all the time
/// (docs/reference/formats/autobase.md §14.3–14.4). The driver connects this to the topic of the wakeup protocol whose secret
/// is the base's key.
extension Autobase {
  /// What a peer announces about a writer.
  public struct Hint: Sendable, Hashable {
    /// The writer's core key.
    public var key: Fixed32
    /// The length of the writer's log; nil if the peer did not send it.
    public var length: UInt64?

    public init(key: Fixed32, length: UInt64?) {
      self.key = key
      self.length = length
    }
  }

  /// The writers to announce to peers that ask or become active: those with nodes that are not final. Indexers are
  /// left out, because every peer follows them anyway.
  public var announcement: [Checkout] {
    readers.all.compactMap { reader in
      let window = reader.window
      let isFinal = reader.isIdle && window.offset == window.length
      guard window.indexer == nil, !isFinal, !reader.isFrozen else { return nil }
      return Checkout(key: reader.key, length: reader.window.length)
    }
  }

  /// Processes the hints of a peer. Ignores writers whose announced nodes are all final. Hints that arrive during a
  /// fast-forward are dropped, and peers must be asked again afterwards: see ``takeLookupRequest()``.
  public func hint(_ hints: [Hint]) throws {
    guard !isClosed, !storage.isReadOnly else { return }
    if holdsBack {
      needsLookup = true
      return
    }
    try storage.write {
      var isNew = false
      // Ignore what peers say about our own log.
      for hint in hints where hint.key != ownLog?.key {
        if let reader = readers[hint.key] {
          guard let length = hint.length, length > reader.announcedLength else { continue }
          reader.announcedLength = length
          isNew = true
        } else if readers.keys.count < Self.maximumHintedReaders, try !isFinal(hint) {
          try openReaderIfPossible(hint.key, announcedLength: hint.length ?? 0)
          isNew = true
        }
      }
      if isNew { try storeWakeups() }
    }
  }

  /// Whether to ask peers for writers with new nodes. Reading this resets the request.
  public func takeLookupRequest() -> Bool {
    defer { needsLookup = false }
    return needsLookup && !holdsBack
  }

  /// Maximum number of open writers up to which hints of peers can open more.
  static let maximumHintedReaders = 4096

  private func isFinal(_ hint: Hint) throws -> Bool {
    guard let length = hint.length else { return false }
    do {
      return try system.get(hint.key).map { length <= $0.length } ?? false
    } catch LogError.blockNotAvailable {
      system.view.clearNeeded()
      return false
    }
  }

  /// Whether everything known of a writer is final.
  func isFlushed(_ reader: WriterReader) -> Bool {
    let window = reader.window
    return reader.announcedLength <= window.length && reader.isIdle && window.offset == window.length
  }

  // MARK: What is remembered

  /// The writers with new nodes, as remembered when the base was last closed.
  func storedWakeups() throws -> [Checkout] {
    try local?.userData(UserDataKey.wakeup).map { try WakeupList(decoding: $0).writers } ?? []
  }

  /// Remembers the writers with nodes that are not final, so that they are read after a restart.
  func storeWakeups() throws {
    guard let local else { return }
    let list = readers.all.filter { reader in
      reader.key != ownLog?.key && reader.window.indexer == nil && !reader.isFrozen && !isFlushed(reader)
        && !isAnchor(reader)
    }.map { Checkout(key: $0.key, length: max($0.source.length, $0.announcedLength)) }
    guard list != wakeups else { return }
    wakeups = list
    try local.setUserData(UserDataKey.wakeup, WakeupList(list).encoded())
  }

  /// `apply` creates anchors on every peer, so they need not be announced.
  private func isAnchor(_ reader: WriterReader) -> Bool {
    (reader.source as? LoggedMessages)?.log.manifest?.signers.isEmpty ?? false
  }

  // MARK: Closing

  /// Closes writers without new nodes, oldest first, until few enough are open. A hint or a reference to a writer
  /// opens it again.
  func closeFlushedReaders() {
    let excess = readers.keys.count - options.activeWriters
    guard excess > 0 else { return }
    let heads = Set(linearizer.currentHeads.map { $0.key })
    let signers = Set(signatures.sources.map { $0.key } + info.indexers.map { $0.key } + info.pendingIndexers)
    var closed: Set<Fixed32> = []
    for reader in readers.all where closed.count < excess {
      guard reader.window.indexer == nil, reader.key != ownLog?.key, !heads.contains(reader.key),
        !signers.contains(reader.key), isFlushed(reader)
      else { continue }
      closed.insert(reader.key)
      linearizer.close(reader.key)
    }
    readers.remove(closed)
  }
}
