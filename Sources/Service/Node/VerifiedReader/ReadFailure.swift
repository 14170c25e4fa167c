package import ByteCoding
package import Transport

/// Why nodes give a reader no answer that it can trust. Keys are those by which the user has named the registry or the view.
package enum ReadFailure: Error {
  case notAnnounced(Fixed32)
  case noNodeAnswers(milliseconds: UInt64)
  case noPeerAnswers(milliseconds: UInt64)
  case noState(Fixed32)
  case noChain(Fixed32)
  /// The state has a chain from the key, but none from the state that was read before.
  case otherHistory
  case olderView(Fixed32, length: UInt64, seen: UInt64)
  /// - Parameter wereForced: whether the later ones come from a forced replacement, as those of a restored cluster do.
  case olderIndexers(Fixed32, wereForced: Bool)
  case foreignCheckpoint(Fixed32)
  case severalViews([Fixed32])
  /// None of these nodes has proved that it is an indexer.
  case noIndexer([PeerAddress])
  case unknownIndexers(Fixed32)
  /// - Parameter claims: what the peers say instead.
  case noBlocks(Fixed32, claims: [String])
  case lastPeerLost(TransportError)
  /// - Parameter block: nil for the head.
  case late(block: UInt64?, milliseconds: UInt64)
  case notFetched(block: UInt64, any Error)

  /// Whether nodes that are catching up may be the cause.
  var mayBeLag: Bool {
    switch self {
    case .noState, .olderView, .olderIndexers: true
    default: false
    }
  }
}
