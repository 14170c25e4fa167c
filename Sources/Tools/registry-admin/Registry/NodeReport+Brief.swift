import Autobase
import ByteCoding
import Corestore
import NodeServer
import NodeToolKit
import Registry
import RegistryNode
import ToolKit

/// The status for a person at a terminal: the answer first, then a line for each member, then the database.
extension NodeReport {
  func writeBrief(to output: Output, _ options: OutputOptions) throws {
    let names = nodes.shortNames(options)
    let rows = rows(options)
    let summary = summary(names, rows)
    try output.line(summary.line, tone: summary.tone)
    for line in stopLines(names) { try output.line(line, naming: names) }
    if !members.isEmpty {
      try output.line()
      try memberTable(names).write(to: output)
    }
    try output.line()
    let attention = problemRows + rows[.problem] + rows[.warning] + rows[.notice]
    var table = Table()
    for row in attention + databaseRows(names) + rows[.content] + storeRows(names) + rows[.fact] {
      let tone: Tone? = row.kind == .problem ? .problem : row.kind == .warning ? .warning : nil
      table.add(cells: [Table.Cell(row.label, tone: tone), Table.Cell(names.shortened(row.text))])
    }
    table.add("more", "--full adds the keys, the votes and the logs")
    try table.write(to: output)
  }

  // MARK: Members

  /// Says which of the members that are up may stop. Those with the same verdict share a line.
  private func stopLines(_ names: ShortNames) -> [String] {
    var groups: [String: [String]] = [:]
    for (key, _) in presentMembers(names) where nodes.presence(key) == .up {
      guard let objections = briefObjections(to: key) else { continue }
      groups[objections.joined(separator: "; "), default: []].append(names[key])
    }
    return groups.sorted { $0.key > $1.key }.map { objections, group in
      guard objections.isEmpty else { return "Do not stop \(listed(group, "or")): \(objections)." }
      return "You may stop \(group.count > 1 ? "any one of " : "")\(listed(group, "and"))."
    }
  }

  /// The objections to stopping a member, with shorter words for the one about signing.
  private func briefObjections(to key: Fixed32) -> [String]? {
    guard let all = status.stopObjections(to: key), let live = status.live else { return nil }
    let apartFromSigning = StopCheck(live, at: keys.local, indexerSets: []).objections(to: key)
    let areIndexersChanging = Set(base.indexers) != Set(base.info.indexers.map(\.key))
    guard all != apartFromSigning, !areIndexersChanging else { return all }
    let signing =
      switch base.indexers.count {
      case 1: "it is the only indexer"
      case 2: "signing needs both indexers"
      case let count: "signing needs \(base.majority) of the \(count) indexers"
      }
    return [signing] + apartFromSigning
  }

  private func memberTable(_ names: ShortNames) -> Table {
    var table = Table(layout: [
      Table.Column("NODE", .left), Table.Column("ROLE", .left), Table.Column("STATE", .left),
      Table.Column("ADDRESS", .left, dropRank: 1), Table.Column("RELEASE", .left, dropRank: 0),
    ])
    for (key, member) in presentMembers(names) {
      table.add(cells: [
        Table.Cell(names[key] + (key == keys.local ? " (this)" : "")), Table.Cell(role(key, member)), state(of: key),
        Table.Cell(address(of: key) ?? "-"), Table.Cell(nodes.release(key) ?? "-"),
      ])
    }
    return table
  }

  private func state(of key: Fixed32) -> Table.Cell {
    if key == keys.local, status.live == nil { return Table.Cell(isRunning ? "no answer" : "stopped", tone: .problem) }
    let node = liveNode(key)
    let text = PresenceText.text(presence(key), silence: node?.silence)
    guard presence(key) == .up else { return Table.Cell(text, tone: presence(key) == .silent ? .problem : nil) }
    if node?.parting != nil { return Table.Cell("up, diverged", tone: .problem) }
    let cannotVote = base.indexers.contains(key) && node?.voteObstacle?.isLasting == true
    if cannotVote { return Table.Cell("up, cannot vote", tone: .problem) }
    return Table.Cell(status.indirectMembers.contains { $0.key == key } ? "up, indirect" : text)
  }

  /// The first address that a member advertises, or else the first at which this node listens.
  private func address(of key: Fixed32) -> String? {
    guard key == keys.local, let live = status.live else { return nodes.address(key) }
    return live.addresses.first ?? live.listening.first
  }

  // MARK: Rows

  /// What fails `status --check`, apart from what the members' table shows.
  private var problemRows: [StatusRows.Row] {
    var rows = StatusRows()
    if !isRunning {
      rows.add("to start", SavedOptions(directory: storage).startCommand, as: .problem)
    }
    for problem in status.problems where problem.knownReason != .silent {
      rows.add("problem", nodes.beside(problem.aimed(from: keys.local).sentence), as: .problem)
    }
    return rows.all
  }

  private func databaseRows(_ names: ShortNames) -> [StatusRows.Row] {
    var rows = StatusRows()
    let removed = members.filter { $0.member.isRemoved && !base.indexers.contains($0.key) }
      .map { names[$0.key] + (base.info.pendingIndexers.contains($0.key) ? " (withdrawn)" : "") }
    if !removed.isEmpty { rows.add("removed", removed.sorted().joined(separator: ", ")) }
    rows.add("database", databaseText)
    return rows.all
  }

  private func storeRows(_ names: ShortNames) -> [StatusRows.Row] {
    var rows = StatusRows()
    rows.add("store", storageText)
    if status.live?.backup == nil, status.clusterBackup == nil { rows.add("backups", "none known") }
    let isInTable = presentMembers(names).contains { $0.key == keys.local }
    let shown = isInTable ? keys.local.flatMap(address) : nil
    for address in listening where address != shown { rows.add("address", address) }
    return rows.all
  }

  private var databaseText: String {
    guard schema.definition != nil else { return "not known yet" }
    var parts = [schema.own?.title ?? "registry", access.word ?? "closed until a member is heard of"]
    if schema.hasEntries {
      parts.append(entries.map { counted($0, "entry", "entries") } ?? "blocks of the view are missing")
    }
    switch storedWrites {
    case .signed: parts.append("all signed")
    case .partlyUnsigned: parts.append("\(counted(view.length - view.signedLength, "block")) not signed yet")
    case .unknown: break
    }
    return parts.joined(separator: ", ")
  }
}
