import Autobase
import CompactEncoding
import Corestore
import NodeToolKit
import RegistryNode
import ToolKit

extension NodeReport {
  func write(to output: Output, _ options: OutputOptions) throws {
    var table = Table()
    let advise = { QuotedCommands.own.completed(nodes.beside($0)) }
    let space = space
    let hasMore = space.files + space.uploads + (space.trash ?? 0) > 0
    table.add("storage", "\(storage), \(hasMore ? advise(space.text) : sizeText(storeSize))")
    table.add("node", nodeText)
    table.add(
      "name", keys.local.flatMap { nodes.name($0) ?? nodes.storedNames[$0] } ?? "none: it gets one when the node runs")
    for address in listening { table.add("address", SafeText.line(address)) }
    if let advertised = status.live?.addresses, !advertised.allSatisfy(listening.contains) {
      table.add("advertised as", SafeText.line(advertised.joined(separator: ", ")))
    }
    if let http { table.add("http", SafeText.line(http)) }
    table.add("local key", keys.local.map { options.text($0) } ?? "none")
    table.add("autobase key", options.text(keys.base))
    table.add("database view key", options.text(keys.view))
    table.add("system key", options.text(keys.system))
    table.add("RPC server public key", keys.serverText(options))
    table.add("readers", status.isPrivate ? "members and named keys and tokens: it is private" : "all who reach a node")
    for expiry in status.grantExpiries where expiry.isNear { table.add("expiry", expiry.text) }
    if let own = schema.own { table.add("schema", own.title) }
    if schema.definition == nil {
      table.add("schema", "not known yet")
    } else if schema.hasEntries {
      table.add("entries", entries.map { "\($0)" } ?? "not known: blocks of the view are missing")
    }
    if let all = schema.definition?.collections, all.contains(where: { !$0.isEntries }) {
      table.add("collections", all.map { SafeText.line($0.name) }.joined(separator: ", "))
    }
    if let copies = status.live?.copies, copies.versionCount > 0 {
      table.add("versions", "\(copies.versionCount), \(copies.keptCount) of them kept here")
    }
    for gap in schema.gaps { table.add("incomplete", advise("\(gap.text); \(gap.remedy)")) }
    table.add("view", "\(counted(view.length, "block")), \(view.indexedLength) indexed, \(view.signedLength) signed")
    if let system {
      table.add(
        "system", "\(counted(system.length, "block")), \(system.indexedLength) indexed, \(system.signedLength) signed")
    }
    if let start = status.logs.first(where: { $0.key == view.key })?.historyStart, start > 0 {
      table.add("history", "from block \(start) of the view")
    }
    if let history = space.history, history.isNotable { table.add("to free space", advise(history.advice())) }
    if let scrub = status.live?.scrub, scrub.time != nil || scrub.damageCount > 0 {
      let findings =
        scrub.damageCount == 0 ? "no damage" : "\(scrub.damageCount) damaged, \(scrub.lostCount) not mended yet"
      table.add("scrubbed", "\(Age.text(since: scrub.time)): \(findings)")
    }
    if let backup = status.live?.backup { table.add("backup", backup.text) }
    if status.conflicts != ConflictCounts() {
      let counts = "\(status.conflicts.open) open, of \(status.conflicts.text)"
      table.add("conflicts", advise(counts + "; `ab-linearize conflicts` lists them"))
    }
    if let backup = status.clusterBackup { table.add("last snapshot", backup.text) }
    if let job = status.live?.compaction {
      table.add("compaction", job.time == nil && !job.isDue ? "no history is old enough yet" : job.text)
    }
    table.add("indexers", "\(base.indexers.count), of which \(base.majority) must vote")
    addStopVerdicts(to: &table, options)
    if let reach = status.live?.reach { table.add("reachable", reach.text + (reach.nextStep.map { "; \($0)" } ?? "")) }
    if let count = status.live?.turnedAwayCount, count > 0 {
      table.add("turned away", "\(count) since the start: too many clients came through the DHT at a time")
    }
    for peer in status.live?.peers ?? [] { table.add("peer", nodes.beside("\(peer.name): \(peer.state)")) }
    for node in status.indirectMembers where !status.memberProblems.contains(where: { $0.keys == [node.key] }) {
      table.add("member", nodes.beside("\(options.text(node.key)) is reached only through another node"))
    }
    for node in status.candidates {
      // A successor often has the name of a lost member, which `add-writer` would keep.
      let lost = status.members.first {
        !$0.member.isRemoved && nodes.presence($0.key) == .silent && nodes.name($0.key) == node.name
      }
      let key = options.text(node.key)
      let advice =
        lost.map {
          "`registry-admin rotate \(options.text($0.key)) \(key)` puts it in place of the silent member of that name"
        }
        ?? (status.members.contains { $0.key == node.key } ? "it was removed; " : "")
        + "`registry-admin add-writer \(key)` adds it"
      table.add("waits to join", advise("\(key): \(advice)"))
    }
    for problem in status.memberProblems { table.add("problem", advise(problem.text)) }
    for text in lostProtections.texts { table.add("unprotected", SafeText.line(text)) }
    if let remedy = lostProtections.remedy { table.add("to mend", SafeText.line(advise(remedy))) }
    if status.waits.isEmpty { table.add("waits for", status.waitsText) }
    for wait in shownWaits { table.add("waits for", advise(wait.text)) }
    try table.write(to: output)
    guard !members.isEmpty else { return }
    try output.line()
    var writers = Table(
      ("WRITER", .left), ("NAME", .left), ("ROLE", .left), ("LENGTH", .right), ("INDEXED", .right), ("STORED", .right),
      ("SEEN", .left),
      ("VOTE", .left), ("RELEASE", .left))
    for (key, member) in members {
      let log = base.writers.first { $0.key == key }
      writers.add(
        options.text(key) + (key == keys.local ? " (local)" : ""), nodes.name(key) ?? "", role(key, member),
        "\(member.length)", "\(log?.indexedLength ?? 0)", "\(log?.length ?? 0)",
        member.isRemoved && !base.indexers.contains(key) ? "" : seenText(key), voteText(key),
        nodes.release(key) ?? "")
    }
    try writers.write(to: output)
    try output.line()
    var known = Table(
      ("LOG", .left), ("ROLE", .left), ("LENGTH", .right), ("HERE", .right), ("SIGNED", .right), ("REMOTE", .right),
      ("%", .right), ("PEERS", .right))
    for log in status.logs {
      known.add(
        nodes.beside(options.text(log.key)), (log.role ?? "") + (log.isFrozen ? ", frozen" : ""), "\(log.length)",
        "\(log.contiguousLength)", "\(log.signedLength ?? 0)", log.remoteLength.map { "\($0)" } ?? "?",
        "\(log.percent)",
        log.peerCount.map { "\($0)" } ?? "?")
    }
    try known.write(to: output)
  }

  /// Says which of the members that are up may stop. Those with the same verdict share a row.
  private func addStopVerdicts(to table: inout Table, _ options: OutputOptions) {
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
        table.add("ok to stop", (names.count > 1 ? "any one of " : "") + list)
      } else {
        table.add("do not stop", "\(list): \(objections)")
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

  /// Whether a writer is up, or else when its log last grew here.
  private func seenText(_ key: Fixed32) -> String {
    switch nodes.presence(key) {
    case .up: "up"
    case .silent: "silent, \(nodes.silenceText(key))"
    case .checking, .unknown, nil: Age.text(since: activity[key].lastSeen)
    }
  }

  /// Whether an indexer has voted for the oldest open log entry.
  private func voteText(_ key: Fixed32) -> String {
    guard base.indexers.contains(key) else { return "" }
    guard case .votes = base.wait, let oldest = base.votes.max(by: { $0.votes.count < $1.votes.count }) else {
      return "none open"
    }
    return oldest.votes.contains(key) ? "given" : "missing"
  }

  private func role(_ key: Fixed32, _ member: Member) -> String {
    if base.indexers.contains(key) { return member.isRemoved ? "indexer, removed" : "indexer" }
    if member.isRemoved { return base.info.pendingIndexers.contains(key) ? "withdrawn" : "removed" }
    return member.isIndexer ? "indexer, pending" : "writer, no vote"
  }
}
