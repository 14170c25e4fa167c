package import ByteCoding
internal import CLeafHash

extension Blake2b {
  /// The BLAKE2b-256 hash of each message. Faster than one by one for ``MerkleHash/laneCount`` long messages of similar sizes.
  package static func hashes(of messages: [[UInt8]]) -> [Fixed32] {
    #if arch(x86_64)
    if MerkleHash.laneCount > 1, messages.count == MerkleHash.laneCount { return inLanes(messages) }
    #endif
    return messages.map { hash($0) }
  }

  #if arch(x86_64)
  /// - Parameter lanes: the addresses so far. Each is valid only inside its closure, hence the recursion.
  private static func inLanes(_ messages: [[UInt8]], _ lanes: [UnsafePointer<UInt8>?] = []) -> [Fixed32] {
    guard lanes.count == messages.count else {
      return messages[lanes.count].withUnsafeBufferPointer { inLanes(messages, lanes + [$0.baseAddress]) }
    }
    let sizes = messages.map { UInt64($0.count) }
    let hashMessages = MerkleHash.hasAVX512 ? hypertools_hash_messages_512 : hypertools_hash_messages
    return [Fixed32](unsafeUninitializedCapacity: messages.count) { hashes, count in
      hashMessages(lanes, sizes, hashes.baseAddress)
      count = messages.count
    }
  }
  #endif
}
