import Autobase
import CompactEncoding
import Corestore
import NodeServer
import NodeToolKit
import RegistryNode
import ToolKit

extension NodeReport {
  /// The names and values of the status, in the order of the full form.
  func rows(_ options: OutputOptions) -> StatusRows {
    var rows = StatusRows()
    addIdentity(to: &rows, options)
    addDatabase(to: &rows)
    addUpkeep(to: &rows)
    addCluster(to: &rows, options)
    addWaits(to: &rows)
    return rows
  }

  /// A text about this store, with names beside its keys, and with commands that work as printed.
  private func advise(_ text: String) -> String { QuotedCommand.aimingAll(in: nodes.beside(text), at: .here) }

  /// The same for a wait, whose commands may be meant for another node.
  func text(of wait: NodeWait) -> String { nodes.beside(wait.aimed(from: keys.local).text) }

  /// The store's folder, and what takes its space.
  var storageText: String {
    let space = space
    let hasMore = space.files + space.uploads + (space.trash ?? 0) > 0
    return "\(storage), \(hasMore ? advise(space.text) : sizeText(storeSize))"
  }

  private func addIdentity(to rows: inout StatusRows, _ options: OutputOptions) {
    rows.add("storage", storageText, as: .detail)
    rows.add("node", nodeText, as: isStaged ? .fact : .detail)
    let name = keys.local.flatMap { nodes.name($0) ?? nodes.storedNames[$0] }
    rows.add("name", name ?? "none until the node first runs", as: .detail)
    for address in listening { rows.add("address", SafeText.line(address), as: .detail) }
    if let advertised = status.live?.addresses, !advertised.allSatisfy(listening.contains) {
      rows.add("advertised as", SafeText.line(advertised.joined(separator: ", ")))
    }
    if let http { rows.add("http", SafeText.line(http)) }
    if let https = status.live?.https {
      rows.add("https", SafeText.line(https.url))
      rows.add("certificate", "valid until \(https.expiryText)")
    }
    rows.add("local key", keys.local.map { options.text($0) } ?? "none", as: .detail)
    rows.add("autobase key", options.text(keys.base), as: .detail)
    rows.add("database view key", options.text(keys.view), as: .detail)
    rows.add("system key", options.text(keys.system), as: .detail)
    rows.add("RPC server public key", keys.serverText(options), as: keys.server == nil ? .warning : .detail)
    rows.add("readers", access.readers, as: .detail)
    if access.isUnchosen {
      rows.add("privacy", KnownAccess.unchosenProblem, as: .warning)
      rows.add("to choose", KnownAccess.unchosenRemedy, as: .warning)
    }
    for key in openDoors {
      let text = "sends no heartbeats; if it runs JavaScript, it serves the logs to anyone who has their keys"
      rows.add("open door", nodes.beside("\(options.text(key)) \(text)"), as: .warning)
    }
    for expiry in status.grantExpiries where expiry.isNear { rows.add("expiry", expiry.text, as: .warning) }
  }

  private func addDatabase(to rows: inout StatusRows) {
    if let own = schema.own { rows.add("schema", own.title, as: .detail) }
    if schema.definition == nil {
      rows.add("schema", "not known yet", as: .detail)
    } else if schema.hasEntries {
      rows.add("entries", entries.map { "\($0)" } ?? "not known: blocks of the view are missing", as: .detail)
    }
    if let all = schema.definition?.collections, all.contains(where: { !$0.isEntries }) {
      rows.add("collections", all.map { SafeText.line($0.name) }.joined(separator: ", "), as: .content)
    }
    if let copies = status.live?.copies, copies.versionCount > 0 {
      rows.add("versions", "\(copies.versionCount), \(copies.keptCount) of them kept here", as: .content)
    }
    for gap in schema.gaps { rows.add("incomplete", advise("\(gap.text); \(gap.remedy)"), as: .warning) }
    rows.add("view", Self.lengths(of: view), as: .detail)
    if let system { rows.add("system", Self.lengths(of: system), as: .detail) }
    if let start = status.logs.first(where: { $0.key == view.key })?.historyStart, start > 0 {
      rows.add("history", "from block \(start) of the view")
    }
  }

  private static func lengths(of view: AutobaseStatus.View) -> String {
    "\(counted(view.length, "block")), \(view.indexedLength) indexed, \(view.signedLength) signed"
  }

  private func addUpkeep(to rows: inout StatusRows) {
    if let history = space.history, history.isNotable { rows.add("to free space", advise(history.advice())) }
    if let scrub = status.live?.scrub, scrub.time != nil || scrub.damageCount > 0 {
      let isSound = scrub.damageCount == 0
      let findings = isSound ? "no damage" : "\(scrub.damageCount) damaged, \(scrub.lostCount) not repaired yet"
      rows.add("scrubbed", "\(Age.text(since: scrub.time)): \(findings)", as: isSound ? .detail : .warning)
    }
    if let job = status.live?.backup { rows.add("backup", job.text, as: Self.kind(of: job)) }
    if status.conflicts != ConflictCounts() {
      let counts = "\(status.conflicts.open) open, of \(status.conflicts.text)"
      let kind: StatusRows.Kind = status.conflicts.open > 0 ? .notice : .fact
      rows.add("conflicts", advise(counts + "; `ab-linearize conflicts` lists them"), as: kind)
    }
    if let backup = status.clusterBackup {
      rows.add("last snapshot", advise(backup.text), as: backup.neglect == nil ? .fact : .warning)
    }
    if let job = status.live?.compaction {
      let text = job.time == nil && !job.isDue ? "no history is old enough yet" : job.text
      rows.add("compaction", text, as: Self.kind(of: job))
    }
  }

  private static func kind(of job: JobStatus) -> StatusRows.Kind {
    // A job that needs an operator is among the problems, with the same text.
    if job.needsOperator { return .detail }
    return job.failure != nil || job.damage != nil || !job.warnings.isEmpty ? .warning : .fact
  }

  private func addCluster(to rows: inout StatusRows, _ options: OutputOptions) {
    rows.add("indexers", "\(base.indexers.count), of which \(base.majority) must vote", as: .detail)
    addStopVerdicts(to: &rows, options)
    if let reach = status.live?.reach { rows.add("reachable", reach.text + (reach.nextStep.map { "; \($0)" } ?? "")) }
    if let count = status.live?.turnedAwayCount, count > 0 {
      rows.add("turned away", "\(counted(count, "client")) since the node started (too many DHT connections at once)")
    }
    // The wait for a peer names each of them with its state.
    let waitsForPeer = status.waits.contains { $0.knownReason == .peer }
    for peer in status.live?.peers ?? [] {
      rows.add(
        "peer", nodes.beside("\(peer.name): \(peer.state)"), as: peer.isConnected || waitsForPeer ? .detail : .notice)
    }
    for node in status.indirectMembers where !status.memberProblems.contains(where: { $0.keys == [node.key] }) {
      rows.add("member", nodes.beside("\(options.text(node.key)) is reached only through another node"), as: .detail)
    }
    for node in status.candidates { rows.add("waits to join", joiningText(node, options), as: .notice) }
    for peer in refusedPeers { rows.add("not admitted", refusalText(peer, options), as: .notice) }
    for case (let writer, let server?) in unadmitted {
      let text =
        "\(options.text(writer)) gets in only by a permission or by --peer; if it prints the server key "
        + "\(options.text(server)), \(MemberAdmission.command(writer, server, options)) admits it as a member"
      rows.add("member", advise(text), as: .notice)
    }
  }

  private func refusalText(_ peer: RefusedPeer, _ options: OutputOptions) -> String {
    let (key, absent) = (options.text(peer.server), unadmitted.filter { $0.guess ?? peer.server == peer.server })
    let command = MemberAdmission.command(absent.count == 1 ? absent[0].writer : nil, peer.server, options)
    return advise(
      "\(key) at \(SafeText.line(peer.address)); if your JavaScript member prints this server key, \(command) admits it; "
        + "for a reader, run `registry-admin grant NAME --right read --key \(key)`")
  }

  private func joiningText(_ node: LiveStatus.Node, _ options: OutputOptions) -> String {
    let key = options.text(node.key)
    if node.runsOldRelease {
      return advise("\(key): upgrade that node first, because it runs a release before \(OldestRelease.version)")
    }
    // A node that was down may have missed an addition, and without a majority it cannot repeat that addition.
    let lacksMajority = base.indexers.count { nodes.presence($0) == .up } < base.majority
    let isUnknown = !status.members.contains { $0.key == node.key }
    let rescue =
      status.isPrivate && lacksMajority && isUnknown
      ? node.server.map {
        "if it became a member while this node was down, restart this node with --peer \(options.text($0))@ADDRESS; "
          + "otherwise "
      } : nil
    // A successor often has the name of a lost member, which `add-writer` would keep.
    let lost = status.members.first {
      !$0.member.isRemoved && nodes.presence($0.key) == .silent && nodes.name($0.key) == node.name
    }
    let advice =
      lost.map {
        "`registry-admin rotate \(options.text($0.key)) \(key)` replaces the "
          + "silent member of the same name with this new node"
      }
      ?? (isUnknown ? "" : "it was removed; ")
      + "`registry-admin add-writer \(key)` adds it"
    return advise("\(key): \(rescue ?? "")\(advice)")
  }

  /// The brief form takes the problems from ``problems`` instead, as whole sentences.
  private func addWaits(to rows: inout StatusRows) {
    for problem in status.memberProblems { rows.add("problem", text(of: problem), as: .detail) }
    if status.waits.isEmpty { rows.add("waits for", status.waitsText, as: .detail) }
    for wait in status.waits { rows.add("waits for", text(of: wait), as: Self.kind(of: wait)) }
  }

  private static func kind(of wait: NodeWait) -> StatusRows.Kind {
    if wait.isLasting { return .detail }
    // These waits do not fail the node's health, but they do not end by themselves either.
    return [.memberInDoubt, .clusterSecret, .upstream].contains(wait.knownReason) ? .warning : .notice
  }

  /// Says which of the members that are up may stop. Those with the same verdict share a row.
  private func addStopVerdicts(to rows: inout StatusRows, _ options: OutputOptions) {
    var names: [String: [String]] = [:]
    for (key, _) in members where nodes.presence(key) == .up {
      guard let objections = status.stopObjections(to: key) else { continue }
      let isShared = members.contains { $0.key != key && !$0.member.isRemoved && nodes.name($0.key) == nodes.name(key) }
      names[objections.joined(separator: "; "), default: []].append(
        (isShared ? nil : nodes.name(key)) ?? options.text(key))
    }
    for (objections, names) in names.sorted(by: { $0.key < $1.key }) {
      let list = names.sorted().joined(separator: ", ")
      if objections.isEmpty {
        rows.add("ok to stop", (names.count > 1 ? "any one of " : "") + list, as: .detail)
      } else {
        rows.add("do not stop", "\(list): \(objections)", as: .detail)
      }
    }
  }

  private var nodeText: String {
    guard isRunning else { return "not running" }
    let isSilent = if case .silence = answer { true } else { false }
    let each = stages.map { "\($0.stage.rawValue) " + ($0.processID.map { "(process \($0))" } ?? "is missing") }
    let how = isStaged ? " in stages: " + each.joined(separator: ", ") : processID.map { ", process \($0)" } ?? ""
    return "running" + how + (isSilent ? ", does not answer" : "")
  }
}
