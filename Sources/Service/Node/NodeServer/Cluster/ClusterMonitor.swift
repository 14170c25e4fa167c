import Autobase
import Basics
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import ProtomuxRPC
import RegistryClient
import RegistryNode
import Remedies
import Transport

/// Probes the addresses of a ``NamedCluster`` while a node runs: finds the node's own address, connects to the other
/// nodes, and adds the new ones. No step depends on an earlier one, so any node can stop at any time.
final class ClusterMonitor: @unchecked Sendable {
  private struct Target {
    var reply: ProbeReply?
    var probe: (() -> NamedCluster.Finding?)?
    var probeTime: UInt64 = 0
    var backoff = Backoff(firstMilliseconds: TimeScale.scaled(500), limitMilliseconds: TimeScale.scaled(10_000))
    /// Whether the node at this address has probed this one since the last probe began.
    var hasCalled = false
    /// Until when to keep an address that is not in the list, and does not answer.
    var expiry: UInt64 = 0
    /// Since when the new node at this address could have been added.
    var readySince: UInt64?
    /// How many probes in a row have not reached the address.
    var failureCount = 0
    /// Why this node does not add the one at this address.
    var refusal = ""
    /// The problem that was reported last.
    var problem = ""
  }

  private static let tickMilliseconds: (busy: UInt64, idle: UInt64) = (50, TimeScale.scaled(1_000))
  /// How long each indexer leaves a new node to the one before it, so that usually only one appends the change.
  private static let turnMilliseconds: UInt64 = TimeScale.scaled(2_000)
  /// Longer than name servers usually keep an outdated answer.
  private static let patienceMilliseconds: UInt64 = TimeScale.scaled(60_000)
  private static let otherSecretText = "uses a different --cluster-secret, or none"
  private static let foreignText =
    "belongs to another cluster; decide which cluster to keep, and empty the stores of the "
    + "other cluster's nodes, so that they join the one that you keep"

  let cluster: NamedCluster
  /// The address of the cluster that leads to this node, once a probe has shown it.
  private var own: TransportAddress?
  /// That address as the node last knew it. Its cards must keep it while the name does not resolve after a restart.
  private(set) var advertised: String?
  var onAdvertise: (String) -> Void = { _ in }
  /// When to report that no address leads to this node.
  private var searchDeadline: UInt64?
  private unowned let host: NodeHost
  private let reporter: Reporter
  private let loop: TransportLoop
  /// The last valid secret, and the connections that prove it.
  private var proving: (keys: ClusterSecret.Keys, pool: ConnectionPool)?
  /// Why the file of the secret cannot be used now.
  private var secretProblem: ClusterSecret.Problem?
  /// The server keys that the gate admits only because they have proved that secret.
  private var vouched: Set<Fixed32> = []
  private var targets: [TransportAddress: Target]
  private var alarm: Alarm?

  init(_ cluster: NamedCluster, _ host: NodeHost, _ reporter: Reporter, on loop: TransportLoop) {
    (self.cluster, self.host, self.reporter, self.loop) = (cluster, host, reporter, loop)
    targets = Dictionary(uniqueKeysWithValues: cluster.addresses.map { ($0, Target()) })
    let stored = host.node.clusterAddress
    advertised = cluster.addresses.map { "\($0)" }.first { $0 == stored }
    alarm = Alarm(on: loop) { [weak self] in self?.tick(at: $0) }
  }

  /// Call it once the node listens.
  func start() {
    searchDeadline = loop.now + Self.patienceMilliseconds
    tick(at: loop.now)
  }

  /// What the node waits for until it is a full member. It is not ready meanwhile, so that a rollout stops at it.
  var joining: String? {
    guard let mine = try? ownDatabase(), case let base = host.node.base else { return nil }
    switch mine.role {
    case .member where host.driver.cards.isShutOut:
      return "the members to admit it; if `registry-admin status` at a member lists this node "
        + "as removed, start this node with an empty store to join again"
    case .member:
      let isToVote = (base.info.pendingIndexers + base.info.indexers.map(\.key)).contains(mine.writer)
      return isToVote && !base.activeIndexers.contains(mine.writer) ? "its vote in the cluster to take effect" : nil
    case .other:
      return (try? base.reading { try base.member(mine.writer) })?.isRemoved == true
        ? "an operator: this node was removed or replaced; give it an empty store to make it join as a new member" : nil
    case .new:
      let members = cluster.addresses.compactMap { targets[$0]?.reply?.database }
        .filter { $0.role == .member && !$0.isForeign(to: mine) }
      let reason: String? =
        own == nil
        ? NamedCluster.notListedText
        : members.isEmpty ? "no member answers" : members.map(\.refusal).first { !$0.isEmpty }
      return "one of the members listed in --cluster to add it"
        + (reason.map { ": \($0)" } ?? ", which happens automatically")
    }
  }

  var foreignNodes: [NodeWait] {
    targets.filter { $1.problem == Self.foreignText }.map { "an operator: \($0) \($1.problem)" }.sorted()
      .map { NodeWait(.otherCluster, $0) }
  }

  /// A member with an old secret would still admit whoever has that.
  var secretWaits: [NodeWait] {
    guard secretProblem == nil else {
      return [
        NodeWait(
          .clusterSecret,
          "a valid --cluster-secret file; no new node is added until then, and the "
            + "node's log messages say what is wrong with the file")
      ]
    }
    let members = Set(host.gate.roster.cards.compactMap(\.contact?.addresses.first))
    return targets.filter { $1.problem == Self.otherSecretText }.map { "\($0.key)" }.filter(members.contains).sorted()
      .map {
        NodeWait(
          .clusterSecret,
          "the member at \($0) to get the same --cluster-secret; that member has a different secret, or none")
      }
  }

  func answer(_ call: RPCCall) -> RPCOutcome {
    do {
      var database = try ownDatabase()
      // The caller may be missing from this node's list: the cluster grows before its nodes restart with a longer one.
      if case let text = String(decoding: call.request.value, as: UTF8.self), Contact.carries(text),
        let address = TransportAddress(text), targets.count < 256
      {
        // What a probe found before this caller started says nothing about it.
        if targets[address]?.expiry ?? 0 <= loop.now {
          targets[address]?.refusal = ""
          targets[address]?.failureCount = 0
        }
        targets[address, default: Target()].hasCalled = true
        targets[address]?.expiry = loop.now + Self.patienceMilliseconds
        alarm?.set(loop.now)
        database.refusal = targets[address]?.refusal ?? ""
      }
      return cluster.answer(as: host.keyPair.publicKey, database: database)
    } catch { return .failure(RPCError(RegistryFailure(error))) }
  }

  private func ownDatabase() throws -> ProbeReply.Database {
    try ProbeReply.Database(of: host.node, server: host.keyPair.publicKey, dht: host.driver.dht)
  }

  private func tick(at now: UInt64) {
    defer {
      let isBusy = targets.values.contains { $0.probe != nil }
      alarm?.set(now + (isBusy ? Self.tickMilliseconds.busy : Self.tickMilliseconds.idle))
    }
    guard let pool = followSecret(), let mine = try? ownDatabase() else { return }
    if own == nil, now >= searchDeadline ?? .max {
      searchDeadline = nil
      reporter.notice(NamedCluster.notListedText, event: "cluster")
    }
    for (address, var target) in targets {
      if let finding = target.probe?() {
        var generator = SystemRandomNumberGenerator()
        if finding.reply != target.reply { target.backoff.reset() }
        (target.probe, target.reply) = (nil, finding.reply)
        target.probeTime = now + target.backoff.fail(using: &generator)
        if case .unreachable(let reason) = finding {
          // One probe can fail when a node has got its database, and closes the listener with which it has waited.
          target.failureCount += 1
          if target.failureCount > 1 { target.refusal = "a member cannot reach \(address): \(reason)" }
        } else if exchange(&target.failureCount, with: 0) > 1 {
          target.refusal = ""
        }
        let problem = follow(finding, at: address, mine)
        if exchange(&target.problem, with: problem) != problem, !problem.isEmpty {
          reporter.notice("\(address) \(problem)", event: "cluster")
        }
      }
      if target.reply != nil { add(&target, at: address, mine, now: now) }
      if target.probe == nil, target.hasCalled || now >= target.probeTime && !isSettled(target, mine, now: now) {
        // The other node may lack this one in its list. Its probe in turn asks for no further one, so the exchange ends.
        let asks =
          !exchange(&target.hasCalled, with: false) && (mine.role == .new || target.problem == Self.foreignText)
        target.probe = cluster.probe(address, from: asks ? own : nil, pool)
      }
      let isGone =
        target.probe == nil && target.reply == nil && now >= target.expiry && !cluster.addresses.contains(address)
      targets[address] = isGone ? nil : target
    }
  }

  /// Rereads the secret. What was proved with an earlier one counts no more, but members need no secret to stay.
  ///
  /// - Returns: nil while there is no valid secret.
  private func followSecret() -> ConnectionPool? {
    func forgetProbes() {
      for (address, old) in targets { targets[address] = Target(expiry: old.expiry, problem: old.problem) }
    }
    switch cluster.secret.reload() {
    case .failure(let problem):
      guard exchange(&secretProblem, with: problem) != problem else { return nil }
      forgetProbes()
      reporter.notice("\(problem.text); no new node is added until that is corrected", event: "cluster")
      return nil
    case .success(let keys):
      let hadProblem = secretProblem.take() != nil
      guard keys != proving?.keys else {
        if hadProblem { reporter.notice("the file with the cluster secret is valid again", event: "cluster") }
        return proving?.pool
      }
      if proving != nil {
        forgetProbes()
        host.gate.vouched.subtract(exchange(&vouched, with: []))
        host.gate.review()
        reporter.notice("the cluster secret has changed, and this node now uses the new secret", event: "cluster")
      }
      proving = (keys, cluster.connections(with: keys, on: loop))
      return proving?.pool
    }
  }

  /// Whether another probe would tell nothing: the address leads to this node, or to one whose heartbeats arrive.
  private func isSettled(_ target: Target, _ mine: ProbeReply.Database, now: UInt64) -> Bool {
    guard let reply = target.reply, let theirs = reply.database else { return false }
    return reply.process == cluster.process
      || own != nil && mine.role != .new && theirs.role != .new
        && host.driver.cards.presence(of: theirs.writer, now: now) == .up
  }

  /// Acts on the result of a probe.
  ///
  /// - Returns: what to tell the operator about the address; empty if nothing.
  private func follow(
    _ finding: NamedCluster.Finding, at address: TransportAddress, _ mine: ProbeReply.Database
  )
    -> String
  {
    if finding == .otherSecret { return Self.otherSecretText }
    guard let reply = finding.reply, let theirs = reply.database else { return "" }
    if reply.process == cluster.process {
      if let own, own != address { return "and \(own) are both addresses of this node" }
      own = address
      guard exchange(&advertised, with: "\(address)") != advertised else { return "" }
      onAdvertise("\(address)")
      try? host.node.keep(clusterAddress: "\(address)")
      return ""
    }
    if theirs.isForeign(to: mine) { return Self.foreignText }
    let server = theirs.invitation.server
    guard theirs.role != .other, server != host.keyPair.publicKey, !host.gate.roster.removed.contains(server) else {
      return ""
    }
    if host.gate.vouched.insert(server).inserted {
      vouched.insert(server)
      host.gate.review()
    }
    host.peers?.found(server, at: [address])
    return theirs.refusal.isEmpty || mine.role != .new ? "" : "cannot add this node yet: \(theirs.refusal)"
  }

  /// Adds the node at an address, if it is new and its heartbeats name that address.
  private func add(_ target: inout Target, at address: TransportAddress, _ mine: ProbeReply.Database, now: UInt64) {
    let (driver, since) = (host.driver, target.readySince.take() ?? now)
    guard mine.role == .member, let theirs = target.reply?.database, theirs.role == .new, !theirs.isForeign(to: mine),
      driver.cards.presence(of: theirs.writer, now: now) == .up,
      driver.card(of: theirs.writer)?.contact?.addresses.first == "\(address)"
    else { return target.refusal = "" }
    let admission = ClusterAdmission(of: theirs.writer, at: "\(address)", driver, now: now)
    do {
      // A node that is behind may not know the member that had the address.
      guard try host.status().obstacles.isEmpty, try driver.node.base.reading(admission.plan) != nil else { return }
      (target.readySince, target.refusal) = (since, "")
      guard now >= since + UInt64(admission.rank) * Self.turnMilliseconds, driver.isWriteLockFree,
        driver.node.decision(for: .housekeeping) == .append, let plan = try admission.append()
      else { return }
      host.tick { driver.committed(at: now) }
      let replaced = plan.replaced.map { " in place of \(KeyIdentifier.encode($0))" }.joined(separator: " and")
      reporter.notice(
        "Added the member \(KeyIdentifier.encode(theirs.writer)) at \(address)\(replaced)", event: "cluster")
      warnIfBackupsEnd(with: plan.replaced, successor: theirs.writer)
      if !cluster.addresses.contains(address) {
        reporter.notice("add \(address) to the --cluster list of this node", event: "cluster")
      }
    } catch {
      let text = (error as? ClusterAdmission.Refusal)?.text ?? "\(RegistryFailure(error))"
      guard exchange(&target.refusal, with: text) != text else { return }
      reporter.notice("Cannot add the new node at \(address) yet: \(text)", event: "not-added")
    }
  }

  private func warnIfBackupsEnd(with replaced: [Fixed32], successor: Fixed32) {
    func makesBackups(_ key: Fixed32) -> Bool { host.driver.card(of: key)?.capabilities?.makesBackups == true }
    let others = host.gate.roster.cards.map(\.writer).filter { !replaced.contains($0) } + [successor]
    guard let last = replaced.first(where: makesBackups), !host.driver.cards.makesBackups,
      !others.contains(where: makesBackups)
    else { return }
    let warning = ClusterBackupStatus.warning(ofRemoving: KeyIdentifier.encode(last))
    reporter.notice("warning: \(warning): \(ClusterBackupStatus.remedy)", event: "backup-warning", remedyAt: .here)
  }
}
