import Autobase
package import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import JSON
import Registry

/// Changes of the members, from calls, invitations and `registry-admin`.
extension WriteBatch {
  /// Checks a change of the members, and adds its operations.
  ///
  /// - Returns: false if the writer already has the requested role.
  @discardableResult
  package mutating func change(_ change: MemberCheck.Change, _ key: Fixed32, _ check: MemberCheck) throws -> Bool {
    let operations = try check.operations(change, key)
    guard !operations.isEmpty else { return false }
    guard node.base.isWritable || node.store.isReadOnly else { throw node.unwritable }
    gate.forget()
    try add(operations)
    return true
  }

  /// Suspends the call for a fresh read of the members. Unless its caller waits for signatures, the call continues when no
  /// majority answers, since it may be the repair.
  package func refreshMembers(isForced: Bool = false) throws {
    context.state?.isAboutMembers = true
    try requireFresh()
    guard !isForced, !node.isOnlyIndexer else { return }
    context.state?.continuesWithoutQuorum = true
    _ = try service.isConfirmed(context.state)
  }

  /// Adds the writer that presents an invitation to the ``PendingJoins``. An existing member keeps its role, since the caller
  /// has not proved that it owns that log.
  mutating func useInvitation(_ request: [UInt8]) throws {
    guard !isReadingOnly else { throw Wait.otherWriter }
    guard let key = Fixed32(Array(request.prefix(32))) else {
      throw RegistryFailure.undecodable("The request lacks the key of a writer")
    }
    context.notes?.names = [.string(KeyIdentifier.encode(key))]
    var invitations = try Invitations(of: node)
    guard let item = try invitations.use(Array(request[32...]), for: key, now: SystemClock.milliseconds()) else {
      return
    }
    try refreshMembers()
    guard node.base.isWritable else { throw RegistryFailure.refused("Not writable", .notWritable) }
    if try node.base.member(key)?.isRemoved != false {
      try PendingJoins(node).expect(key, isPlain: item.isPlain, card: service.card)
    }
    try invitations.save()
  }

  mutating func change(_ change: MemberCheck.Change, _ request: MemberRequest) throws {
    guard let key = request.writer.key else {
      throw RegistryFailure.refused("The writer's key has \(request.writer.bytes.count) bytes, not 32", .badKey)
    }
    context.notes?.names = [.string(KeyIdentifier.encode(key))]
    try refreshMembers(isForced: request.isForced)
    // The check must see the changes of earlier calls.
    try flush()
    var check = MemberCheck(node) { [service] in
      LiveStatus.Node(key: $0, card: try service.card?($0) ?? service.node.card(of: $0))
    }
    (check.isForced, check.isSilent, check.heardNodes) = (request.isForced, service.isSilent, service.heardNodes)
    let hasChanged: Bool
    do { hasChanged = try self.change(change, key, check) } catch  where error is RegistryNodeError || error is LogError
    {
      // Other writes do not need the list of members, so they go on while it has not arrived.
      throw RegistryFailure(error)
    }
    guard node.base.isWritable else { throw AutobaseError.notWritable }
    // A call that appends nothing is no repair, and its success would rest on a state that may be stale.
    if !hasChanged, context.state?.hasGivenUpOnQuorum == true, service.quorum?.prospect == .good {
      throw Wait.quorum.failure
    }
  }
}
