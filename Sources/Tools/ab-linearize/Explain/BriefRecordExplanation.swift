import Autobase
import Conflicts
import GraphDrawing
import JSON
import Registry
import ToolKit

/// The answer of `explain --record` for a terminal: the winner, a line for each write, and then the story of each write that
/// was not simply the next one.
struct BriefRecordExplanation {
  let found: RecordWrites
  let names: NodeNames
  let causality: Causality

  func write(to output: Output) throws {
    try answer().write(to: output)
    guard !found.writes.isEmpty else { return }
    try output.line()
    try writeList()
    for write in found.writes {
      guard let story = story(of: write) else { continue }
      try output.line()
      try story.write(to: output)
    }
  }

  private func answer() -> Table {
    var table = Self.paragraph()
    table.add("winner", found.result(names))
    if let value = found.value {
      let record = RecordText(value, of: found.record.collection)
      table.add("record now", value.isNull ? "none" : record.text(.whole))
    }
    for (title, text) in found.omissions { table.add(title, text) }
    if let hint = found.hintAtVersions { table.add("versions", hint) }
    return table
  }

  private func writeList() throws {
    var list = EntryList()
    for write in found.writes {
      try list.add(
        names(write.node), at: UInt64(write.place), isIndexed: found.isFinal(write),
        found.text(of: write, names)?.summary ?? "", write.outcome)
    }
    try list.flush()
  }

  /// Nil for a write that was applied, had seen the earlier writes, and was seen by the write that changed it.
  private func story(of write: RecordWrites.Write) -> Table? {
    var rows: [(title: String, text: String)] = []
    if write.outcome.kind != .applied || write.outcome.reason != nil { rows.append(("outcome", write.outcome.text)) }
    let unawareSuccessor = write.replacedBy.flatMap { successor in
      found.history.position(successor).flatMap { causality.has($0, seen: write.place) ? nil : successor }
    }
    if let unawareSuccessor { rows.append(("changed by", "\(names(unawareSuccessor)), which had not seen this write")) }
    let unseen = found.entries(before: write, seen: false, causality)
    if !unseen.isEmpty { rows.append(("had not seen", names(unseen))) }
    if let rival = write.rival, !causality.has(write.place, seen: rival) {
      rows.append(("later because", causality.why(write.place, follows: rival, names).text))
    }
    guard !rows.isEmpty else { return nil }

    var table = Self.paragraph()
    let mayBeLost = unawareSuccessor != nil || [.refused, .ignored].contains(write.outcome.kind)
    if mayBeLost, let text = found.text(of: write, names) {
      table.add("write", wholeOf: text, by: names(write.node))
    } else {
      table.add("write", names(write.node))
    }
    for (title, text) in rows { table.add(title, text) }
    return table
  }

  private static func paragraph() -> Table {
    var table = Table()
    table.widen(0, toFit: "later because")
    return table
  }
}
