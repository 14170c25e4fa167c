import Autobase
import ByteCoding
import Registry

/// Derives from the state why a node waits, and says so in words.
extension NodeStatus {
  /// Reports the private peers that do not admit this node. They may not know yet that it is a member, so they count
  /// only while no other peer admits it.
  func admissionWaits(_ admission: String?, isRemoved: Bool, _ name: (Fixed32) -> String) -> [NodeWait] {
    if isRemoved, let admission {
      let text =
        "to be added again after it was removed from the cluster, and refuses writes: run `\(admission)` on a member"
      return [NodeWait(.notAdmitted, text, from: live?.closedDoors ?? [])]
    }
    // Two nodes that wait to join admit each other, and have nothing to replicate.
    guard let live, live.replicatingCount == 0 || live.isShutOut || !isFounded, !live.closedDoors.isEmpty else {
      return []
    }
    let doors = live.closedDoors.map(name).joined(separator: ", ")
    if let admission, members.contains(where: { $0.key == base.localKey && !$0.member.isRemoved }) {
      // `add-writer` and `grant` need a majority, which may need this node.
      let server = live.nodes?.first { $0.key == base.localKey }?.server.map(name) ?? "SERVER-KEY"
      let text =
        "to be admitted by \(doors), because the registry is private, and they do not know this node as a member. "
        + "If they were down when this node joined, start a member that they know, or restart them with --peer "
        + "\(server)@\(live.addresses.first ?? "ADDRESS"). If this node was removed, run `\(admission)` on a member"
      return [NodeWait(.notAdmitted, text, from: live.closedDoors)]
    }
    let command = admission.map { "run `\($0)` on a member, or " } ?? ""
    return [
      NodeWait(
        .notAdmitted,
        "to be admitted by \(doors), because the registry is "
          + "private: \(command)run `registry-admin grant replica --right read --key KEY` on a member, where KEY "
          + "is this node's server key. You can also add that key to each member's --rights file",
        from: live.closedDoors)
    ]
  }

  /// Why the node cannot write to the registry yet.
  func membershipWaits(_ admission: String?, _ name: (Fixed32) -> String) -> [NodeWait] {
    guard let local = base.localKey, local != base.key else { return [] }
    if !isFounded {
      return [
        NodeWait(
          .bootstrap, "the log of the node that created the registry; no peer has sent that log yet", from: [base.key])
      ]
    }
    let own = base.writers.first(where: \.isLocal)
    if own?.isPendingIndexer == true {
      return [NodeWait(.firstNode, "its own first log entry, which makes it an indexer", from: [local])]
    }
    let command = "run `\(admission ?? "registry-admin add-writer \(name(local))")` on an indexer"
    guard let member = own?.member else {
      // A peer that turns this node away shows that the cluster is not lost.
      let isCutOff = base.info.members > 0 && live.map { $0.replicatingCount == 0 && $0.closedDoors.isEmpty } != false
      let lastResort = isCutOff ? "; " + NodeWait.newClusterAdvice : ""
      return [NodeWait(.membership, "to be added as a writer: \(command)\(lastResort)")]
    }
    return member.isRemoved
      ? [NodeWait(.membership, "to be added again after it was removed as a writer: \(command)")] : []
  }

  /// Reports the members that may not know newer operations, which the node therefore refuses. For a node of another
  /// program, this may be intended.
  func doubtWaits(_ node: RegistryNode, _ name: (Fixed32) -> String) throws -> [NodeWait] {
    let newest = ModelOperation.Kind.noteCopies.rawValue
    let unsure = otherMembers.filter { $0.operations?.contains(newest) != true }.map(\.key)
    let isMember = members.contains { $0.key == base.localKey && !$0.member.isRemoved }
    guard isMember, !unsure.isEmpty, let doubt = try FeatureGate(node).doubtAboutPlainCalls() else { return [] }
    return doubt.members.map(\.key).filter(unsure.contains).map { key in
      let effect = "until then, deleting, publishing or other newer operations are refused"
      let hasRun =
        otherMembers.contains { $0.key == key && $0.server != nil }
        || members.contains { $0.key == key && $0.member.length > 0 }
      let confirmation = "if it already supports all operations, run `registry-admin confirm \(name(key))`"
      return hasRun
        ? NodeWait(
          .memberInDoubt,
          "\(name(key)) to support all operations: \(effect). Upgrade that member; \(confirmation) instead",
          from: [key])
        : NodeWait(
          .absentMember,
          "a sign that the member \(name(key)) is running: \(effect). Start that member, or remove it "
            + "with `registry-admin remove-writer \(name(key))`; \(confirmation) instead",
          from: [key])
    }
  }

  /// Reports the members that lack a program, and would stop at its next call. A sole member is not reported, since it
  /// accepts no call that it cannot apply.
  func programWaits(_ node: RegistryNode, _ name: (Fixed32) -> String) -> [NodeWait] {
    let present = members.filter { !$0.member.isRemoved }.map(\.key)
    guard present.count > 1 else { return [] }
    return (live?.nodes ?? []).filter { present.contains($0.key) && $0.presence == .up }.compactMap { member in
      let names = node.records.programs(missingIn: member.programs)
      let files = names.map { "programs/" + $0 }
      guard !files.isEmpty else { return nil }
      let effect =
        base.info.pendingIndexers.contains(member.key)
        ? "cannot become an indexer" : "will stop at the first call of a missing program"
      return NodeWait(
        .missingProgram,
        "\(files.joined(separator: ", ")) to be put into the store of "
          + "\(name(member.key)); otherwise that member \(effect): "
          + node.records.advice(forMissing: names), from: [member.key])
    }
  }

  /// Whether any part of the bootstrap writer's log has arrived.
  private var isFounded: Bool {
    base.info.members > 0 || base.writers.contains { $0.key == base.key && $0.length > 0 }
  }

  /// What ordering, votes and signatures wait for, as `Autobase.status()` reports it.
  func baseWaits(_ name: (Fixed32) -> String) -> [NodeWait] {
    let late = Set(lateLogs.map(\.key))
    let waits = base.waits.filter { wait in
      switch wait {
      // The running node has already reported the failure.
      case .obstacle(.storeFailed): live?.storeProblem == nil
      // `membershipWaits` already says that the peers must send the first entry.
      case .firstNode: if case .recovering = base.obstacle { false } else { isFounded || base.localKey == base.key }
      // `replicationWaits` reports a late log with the number of blocks and the reason.
      case .blocks(let node, nil): !late.contains(node.key)
      default: true
      }
    }
    return waits.compactMap { NodeWait($0, of: base.key, name) }
  }

  func replicationWaits(_ name: (Fixed32) -> String) -> [NodeWait] {
    var waits = base.views.compactMap { view in
      logs.first { $0.key == view.key && $0.reachedLength < $0.length }.map { log in
        NodeWait(
          .viewBlocks,
          "the rest of the view \(view.name): \(log.reachedLength) of \(log.length) blocks have been downloaded",
          from: [log.key])
      }
    }
    if let live, live.replicatingCount == 0, live.closedDoors.isEmpty, live.isolations.isEmpty,
      logs.contains(where: { $0.role == "writer" && !$0.isFrozen })
    {
      waits.append(NodeWait(.peer, "a peer" + live.missingPeer))
    }
    for peer in live?.peers ?? [] where peer.isForeign {
      waits.append(
        NodeWait(
          .foreignPeer,
          "a peer of this registry. \(peer.name) seems to belong to another registry: \(NodeWait.foreignAdvice)"))
    }
    return waits
      + lateLogs.map { log in
        let reasons = log.waits.isEmpty ? "" : "; the log \(log.waits.joined(separator: " and "))"
        let count = "\(log.reachedLength) of \(log.knownLength) log entries are here"
        return NodeWait(.blocks, "the newest writes of \(name(log.key)): \(count)\(reasons)", from: [log.key])
      }
  }

  /// Reports that the node is far behind the signed state; nil unless that is known.
  ///
  /// A peer must claim to have signed more, so that not all nodes can be behind at once. Signed heads must confirm the
  /// claim, since a peer can claim anything. Just after a start this evidence arrives piecemeal, and either is enough.
  var lagWait: NodeWait? {
    guard let live, let view else { return nil }
    // A gap at a damaged block does not count, since it affects only a few reads.
    if live.replicatingCount == 0, let log = logs.first(where: { $0.key == view.key }), log.reachedLength < log.length,
      live.scrub?.losses.contains(where: { $0.log == log.key && $0.blocks.contains(log.reachedLength) }) != true
    {
      return NodeWait(.behind, "a peer with the rest of the view, without which it cannot answer reads")
    }
    let (log, far) = (live.logs.first { $0.key == view.key }, view.length + Self.lagCount)
    let awaited = base.writers.filter { $0.member?.isRemoved == false && !$0.isFrozen && !$0.isTakenInPieces }
    let unordered = awaited.reduce(UInt64(0)) { sum, writer in
      let announced = live.isStarting ? live.logs.first { $0.key == writer.key }?.remoteLength : nil
      let length = max(writer.length, min(announced ?? 0, 1 << 48))
      return sum + length - min(length, max(writer.orderedLength, writer.member?.length ?? 0))
    }
    let isClaimed = log?.knownLength ?? 0 > far || live.logs.contains { $0.role == "fast-forward" }
    let isShown = unordered > Self.lagCount || log?.length ?? 0 > far
    guard live.isStarting ? isShown || log?.knownLength ?? 0 > far : isShown && isClaimed else { return nil }
    return NodeWait(.behind, "to catch up: it is far behind the state that the other members have signed")
  }

  /// The lag beyond which a node counts as behind, in log entries or in blocks of the view.
  private static let lagCount = CatchingUp.usualCount

  /// The logs of writers of which peers have, or may have, more blocks.
  private var lateLogs: [Log] {
    guard let live, live.replicatingCount > 0 else { return [] }
    return logs.filter { $0.role == "writer" && !$0.isFrozen && !($0.isSynced && $0.waits.isEmpty) }
  }
}

extension LiveStatus {
  /// Why no peer replicates any log.
  fileprivate var missingPeer: String {
    let down = peers.filter { !$0.isConnected }.map { "\($0.name) (\($0.state))" }
    let strange = peers.filter(\.isConnected).map(\.name)
    guard !strange.isEmpty else {
      guard down.isEmpty else { return ": " + down.joined(separator: ", ") + "; " + NodeWait.newAddressAdvice }
      return ": none is connected" + (search == nil ? ", and the node was started without --peer" : "")
    }
    let others = down.isEmpty ? "" : "; not connected: " + down.joined(separator: ", ")
    let (are, have) = strange.count == 1 ? ("is", "has") : ("are", "have")
    return " of this registry: \(strange.joined(separator: ", ")) \(are) connected, but \(have) "
      + "none of the registry's logs; is the base key (--base) correct?" + others
  }
}
