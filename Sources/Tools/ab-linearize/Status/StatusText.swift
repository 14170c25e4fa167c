import Autobase
import ByteCoding
import Corestore
import GraphDrawing
import ToolKit

struct StatusText {
  private let status: AutobaseStatus
  private let lastSeen: [Fixed32: UInt64]
  private let more: [MoreWait]
  private let options: OutputOptions
  private let names: NodeNames

  init(_ status: AutobaseStatus, _ lastSeen: [Fixed32: UInt64], _ more: [MoreWait], _ options: OutputOptions) {
    self.more = more
    self.status = status
    self.lastSeen = lastSeen
    self.options = options
    names = WriterNames().drawn(status.writers.map(\.key) + status.indexers, hex: options.hex)
  }

  func write(to output: Output) throws {
    var summary = Table()
    summary.add("base", options.text(status.key))
    summary.add("local writer", status.localKey.map { options.text($0) } ?? "none")
    summary.add("may write", status.isMember ? "yes" : "no")
    summary.add("indexer", status.isIndexer ? "yes" : "no")
    let isDecided = !status.indexers.isEmpty
    summary.add("majority", isDecided ? "\(status.majority) of \(status.indexers.count)" : "not known")
    summary.add("heads", names(status.heads))
    summary.add("not final yet", counted(status.tipLength, "log entry", "log entries"))
    var waits = status.waits
    if waits.isEmpty, more.isEmpty { waits = [.nothing] }
    let lines = waits.map { $0.text { options.text($0) } } + more.map(\.text)
    for (i, line) in lines.enumerated() { summary.add(i == 0 ? "waits for" : "", line) }
    try summary.write(to: output)
    try writeViews(output)
    try writeWriters(output)
    for poll in status.polls { try write(poll, output) }
  }

  private func writeViews(_ output: Output) throws {
    guard !status.views.isEmpty else { return }
    try output.line()
    var views = Table(("view", .left), ("length", .right), ("indexed", .right), ("signed", .right), ("key", .left))
    for view in status.views {
      views.add(view.name, "\(view.length)", "\(view.indexedLength)", "\(view.signedLength)", options.text(view.key))
    }
    try views.write(to: output)
  }

  private func writeWriters(_ output: Output) throws {
    try output.line()
    var writers = Table(
      ("writer", .left), ("known", .right), ("here", .right), ("ordered", .right), ("indexed", .right),
      ("signed", .right), ("last seen", .left), ("is", .left), ("has seen", .left))
    for writer in status.writers {
      writers.add(
        options.text(writer.key), "\(max(writer.announcedLength, writer.length))", "\(writer.length)",
        "\(writer.orderedLength)", "\(writer.indexedLength)", writer.signedSystemLength.map { "\($0)" } ?? "-",
        lastSeen[writer.key].map { Age.text(since: $0) } ?? "-", describe(writer),
        names(writer.heads.filter { $0.key != writer.key }))
    }
    try writers.write(to: output)
  }

  private func write(_ poll: Poll, _ output: Output) throws {
    try output.line()
    try output.line(
      "\(names(poll.node)) has \(poll.votes.count) of \(counted(poll.voters.count, "vote")), \(poll.majority) needed")
    for voter in poll.voters {
      let knows = voter.knowledge == .quorum ? "; has seen a majority of the votes" : ""
      try output.line(
        "  \(names(voter.key)) " + ExplanationText.describe(voter.answer, poll, names) + knows, hangingBy: 4)
    }
  }

  private func describe(_ writer: AutobaseStatus.Writer) -> String {
    var words = writer.isLocal ? ["local", writer.role] : [writer.role]
    if writer.isHead { words.append("head") }
    return (words + writer.troubles(names)).joined(separator: ", ")
  }
}

extension AutobaseStatus.Writer {
  var role: String {
    if isActiveIndexer { return "indexer" }
    if isPendingIndexer { return "pending indexer" }
    guard let member else { return "stranger" }
    return member.isRemoved ? "removed" : "writer"
  }

  /// Why the writer's log is not read further.
  func troubles(_ names: NodeNames) -> [String] {
    var words: [String] = []
    if hasConflict { words.append("conflict") }
    if isFrozen { words.append("frozen at block \(orderedLength)") }
    if let missing { words.append("waits for \(names(missing))") }
    return words
  }
}

extension AutobaseStatus {
  /// Whether the local writer may write. `isWritable` is always false here, since the base is open only for reading.
  var isMember: Bool { writers.contains { $0.isLocal && $0.member?.isRemoved == false } }
}
