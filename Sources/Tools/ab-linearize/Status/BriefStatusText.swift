import Autobase
import ByteCoding
import Corestore
import GraphDrawing
import NodeToolKit
import RegistryNode
import ToolKit

/// The status of a base for a person at a terminal: what it waits for, then a line for each writer, then the views.
struct BriefStatusText {
  private let status: AutobaseStatus
  private let lastSeen: [Fixed32: UInt64]
  private let more: [MoreWait]
  private let names: NodeNames
  /// What the store's running node knows of the writers; empty if no node runs this base.
  private let nodes: [LiveStatus.Node]

  init(
    _ status: AutobaseStatus, _ lastSeen: [Fixed32: UInt64], _ more: [MoreWait], names: NodeNames, live: LiveStatus?
  ) {
    self.status = status
    self.lastSeen = lastSeen
    self.more = more
    self.names = names
    nodes = (live?.nodes ?? []).filter { node in status.writers.contains { $0.key == node.key } }
  }

  func write(to output: Output) throws {
    try writeAnswer(to: output)
    if !status.writers.isEmpty {
      try output.line()
      try writers.write(to: output)
    }
    try output.line()
    try facts.write(to: output)
  }

  /// Says that the base waits exactly when `--check` fails.
  private func writeAnswer(to output: Output) throws {
    let waits = status.waits.map { $0.text(name) } + more.map(\.text)
    guard !waits.isEmpty else { return try output.line("Everything is indexed and signed.") }
    for (index, wait) in waits.enumerated() {
      try output.line("\(index == 0 ? "The base waits" : "It also waits") for \(wait).", tone: .warning, hangingBy: 2)
    }
  }

  /// A log that is no writer's keeps its whole key, since no table tells more of it.
  private func name(_ key: Fixed32) -> String { names.keys.contains(key) ? names(key) : names.full(key) }

  private var writers: Table {
    let hasState = !nodes.isEmpty || !lastSeen.isEmpty
    let state = Table.Column(nodes.isEmpty ? "LAST STORED" : "STATE", .left)
    var table = Table(
      layout: [Table.Column("WRITER", .left), Table.Column("ROLE", .left)] + (hasState ? [state] : []) + [
        Table.Column("HERE", .right), Table.Column("ORDERED", .right, dropRank: 2), Table.Column("INDEXED", .right),
        Table.Column("HAS SEEN", .left, isCut: true, dropRank: 0),
      ])
    for writer in status.writers.sorted(by: { names($0.key) < names($1.key) }) {
      let name = names(writer.key) + (writer.isLocal ? " (this)" : "")
      let role = ([writer.role] + writer.troubles(names)).joined(separator: ", ")
      let here = "\(writer.length)" + (writer.announcedLength > writer.length ? " of \(writer.announcedLength)" : "")
      let seen = writer.heads.filter { $0.key != writer.key }.map { names($0) }.sorted().joined(separator: " ")
      let progress = [here, "\(writer.orderedLength)", "\(writer.indexedLength)", seen.isEmpty ? "-" : seen]
      let first = [Table.Cell(name), Table.Cell(role)] + (hasState ? [self.state(of: writer)] : [])
      table.add(cells: first + progress.map { Table.Cell($0) })
    }
    return table
  }

  /// Whether a writer is up. Without a running node, the store knows only when the writer's log last grew.
  private func state(of writer: AutobaseStatus.Writer) -> Table.Cell {
    guard !nodes.isEmpty else { return Table.Cell(lastSeen[writer.key].map { Age.text(since: $0) } ?? "-") }
    if writer.isLocal { return "up" }
    if writer.member?.isRemoved == true, !writer.isActiveIndexer { return "-" }
    let node = nodes.first { $0.key == writer.key }
    let text = PresenceText.text(node?.presence, silence: node?.silence)
    return Table.Cell(text, tone: node?.presence == .silent ? .problem : nil)
  }

  private var facts: Table {
    var table = Table()
    table.add("base", names.full(status.key))
    if status.localKey != nil, !status.isMember { table.add("may write", "no") }
    let majority = "\(status.majority) of \(counted(status.indexers.count, "indexer"))"
    table.add("majority", status.indexers.isEmpty ? "not known" : majority)
    if !status.heads.isEmpty { table.add("heads", names(status.heads)) }
    // The last votes of a base always stay open, in its system view too, and hold nothing up.
    let isWaiting = status.wait != .nothing
    if isWaiting, status.tipLength > 0 {
      table.add("not final yet", counted(status.tipLength, "log entry", "log entries"))
      let tallies = status.polls.map { "\($0.votes.count) for \(names($0.node))" }
      if !tallies.isEmpty { table.add("votes", tallies.joined(separator: ", ")) }
    }
    for view in status.views {
      let isOfEngine = ["_system", "_encryption"].contains(view.name)
      if isOfEngine, !isWaiting || view.length == 0 { continue }
      let progress = "\(counted(view.length, "block")), \(view.indexedLength) indexed, \(view.signedLength) signed"
      table.add("view", "\(view.name): \(progress)")
    }
    table.add("more", "--full adds the keys, and the reason for each vote")
    return table
  }
}
