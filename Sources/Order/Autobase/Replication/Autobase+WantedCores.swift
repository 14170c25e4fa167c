import AutobaseOrder
import ByteCoding
import Hypercore

extension Autobase {
  /// The cores to replicate, and how. The list may change with every call that advances the base. Other cores need
  /// not be open.
  ///
  /// A writer is active if it is an indexer or a head, was just added or announced, or has blocks that are not
  /// ordered yet. While there are few writers, all are active. The local log is downloaded, too: if a peer has more
  /// of it, this store is an old copy, and its next block would start a second history. Views are computed locally,
  /// so they are only served; after a fast-forward, blocks that were not computed locally are downloaded. While a
  /// fast-forward collects its data, other writers' logs are not downloaded.
  public var wantedCores: [WantedCore] {
    let views = allViews.map { view in
      let missing = view.missingBlocks(all: options.downloadsViews)
      return WantedCore(
        key: view.key, role: .view(view.name), download: missing.isEmpty ? .nothing : .head(blocks: missing),
        isActive: true)
    }
    return (manifestCores + writerCores + views).preferring(fastForwardState.wanted)
  }

  private var writerCores: [WantedCore] {
    let readers = readers.all
    let areFew = readers.count <= options.activeWriters
    let headWriters = areFew ? [] : Set(linearizer.currentHeads.map { $0.key })
    return readers.map { reader in
      let isLocal = reader.key == ownLog?.key
      let isActive =
        areFew || isLocal || needsManifest(reader) || isWanted(reader) || headWriters.contains(reader.key)
      let rests = !isLocal && holdsBack
      return WantedCore(
        key: reader.key, role: .writer, download: rests ? .nothing : download(of: reader), isActive: isActive && !rests)
    }
  }

  private func needsManifest(_ reader: WriterReader) -> Bool {
    neededManifests.contains(reader.key) && (reader.source as? LoggedMessages)?.log.manifest == nil
  }

  /// A writer that returns long after it was removed may be known only by its key.
  private var manifestCores: [WantedCore] {
    neededManifests.sorted().filter { key in
      guard readers[key] == nil, let log = try? storage.writer(key) else { return false }
      return log.manifest == nil
    }.map { WantedCore(key: $0, role: .writer, download: .head(blocks: []), isActive: true) }
  }

  /// All blocks; or, after a fast-forward or a compaction, only those after the part that was skipped or given up.
  private func download(of reader: WriterReader) -> WantedCore.Download {
    guard let log = (reader.source as? LoggedMessages)?.log,
      case let start = max(reader.start, (log as? StoredWriterLog)?.cut.start ?? 0), log.contiguousLength < start
    else { return .everything }
    let signatures = reader.missingBlock.map { [$0..<$0 + 1] } ?? []
    return .head(blocks: signatures + [start..<WantedCore.endOfLog])
  }

  private func isWanted(_ reader: WriterReader) -> Bool {
    reader.window.indexer != nil || !reader.isIdle || reader.announcedLength > reader.source.length
      || reader.source.length == 0
  }

  /// Number of writers whose nodes are votes.
  public var activeIndexerCount: Int { linearizer.consensus.indexers.count }

  /// Number of nodes that their writers have signed but that are not ordered, mostly because they are not fetched yet.
  public var missingNodeCount: UInt64 {
    readers.all.reduce(0) { sum, reader in
      let length = min(reader.source.length, isTakenInPieces(reader) ? reader.neededLength : .max)
      return reader.isFrozen ? sum : sum + length - min(length, reader.window.length)
    }
  }

  /// Whether stored blocks of an indexer are not ordered yet.
  var isIndexerBehind: Bool {
    linearizer.consensus.indexers.contains { window in
      readers[window.key].map { !$0.isIdle && !isTakenInPieces($0) } ?? false
    }
  }

  /// Whether the rest of a log waits by choice, so that the base is not behind because of it.
  func isTakenInPieces(_ reader: WriterReader) -> Bool { intake.limits[reader.key] ?? 0 > 0 }
}
