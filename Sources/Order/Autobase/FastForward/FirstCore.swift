import ByteCoding

/// Finds the system core with which a new node begins: the one that the newest node of the bootstrap writer names.
///
/// Every member keeps that node with the nodes it points to, even if the member itself continued from a signed state and
/// never read the log. Otherwise nobody could join any more once the first members are gone.
///
/// The writer may have been lost while it sent its newest nodes, so that no peer has them. Then the nodes before them
/// serve as well: the core that they name is older, and leads to the present one.
enum FirstCore {
  /// Number of the newest nodes of which any will do when the newest one does not come.
  private static let olderNodes = 64
  private static let name = "the log of writer"

  /// The key of the core; nil if the nodes that name it are not stored.
  ///
  /// - Parameters:
  ///   - isLate: whether the newest node was requested before, and has not come.
  ///   - needs: notes the nodes that should be fetched.
  static func key(in messages: LoggedMessages, isLate: Bool, _ needs: inout NeededBlocks) -> Fixed32? {
    let (writer, length) = (messages.log.key, messages.length)
    guard length > 0 else {
      needs.note(writer, nil, name)
      return nil
    }
    // An invalid node counts as one that names nothing.
    let newest = try? needs.read(writer, name) { try CheckpointState(at: length) { try messages.message($0) } }
    if let found = newest?.digest?.value { return found }
    return isLate ? key(inRecentNodesOf: messages, &needs) : nil
  }

  /// The core that the newest readable node of a writer names; nil if none of its recent nodes is readable.
  static func key(inRecentNodesOf messages: LoggedMessages, _ needs: inout NeededBlocks) -> Fixed32? {
    var older = NeededBlocks()
    for place in (0...messages.length).reversed().prefix(olderNodes) where place > 0 {
      let found = try? older.read(messages.log.key, name) {
        try CheckpointState.digest(at: place) { try messages.message($0) }
      }
      if let key = found??.value { return key }
    }
    needs.merge(older)
    return nil
  }
}
