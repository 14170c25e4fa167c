import AutobaseClassic
import GraphDrawing
import HypercoreCrypto
import ToolKit

/// Writes an explanation of a node's position in the causal order, for people.
struct CausalExplanationText {
  let names: NodeNames
  let options: OutputOptions

  func write(_ item: CausalExplanation, _ operation: ShownOperation?, to output: Output) throws {
    var table = Table()
    let newer = item.count - item.index - 1
    let key = output.isBrief ? names.shortKey(item.node.key) : options.text(item.node.key)
    table.add("entry", "\(names(item.node)), log entry \(item.node.length) of \(key)")
    table.add("place", "\(item.index) of \(item.count), with \(newer) after it; new log entries can change this place")
    table.add("holds", item.valueLength.map { counted($0, "byte") } ?? "no value: it is only an acknowledgement")
    if let operation { table.add(operation, names, isBrief: output.isBrief) }
    if let count = item.batch.count, count > 1 {
      table.add("batch", "log entry \(item.batch.index + 1) of \(count) in a batch that stays together")
    }
    let refers = item.references.isEmpty ? "nothing: it is the first log entry of its log" : names(item.references)
    table.add("refers to", refers)
    table.add("has seen", counted(item.clock.operations, "log entry", "log entries"))
    table.add(
      "its turn came",
      "with \(counted(item.operations, "log entry", "log entries")) left to place; the newest are placed first")
    for (i, head) in item.heads.enumerated() {
      table.add(i == 0 ? "heads then" : "", names(head.node) + describe(head))
    }
    table.add("taken because", describe(item))
    if let before = item.before { table.add("comes after", names(before)) }
    if let after = item.after { table.add("comes before", names(after)) }
    try table.write(to: output)
  }

  private func describe(_ head: CausalExplanation.Head) -> String {
    if let other = head.seenBy { return " could not be placed yet, because \(names(other)) has seen it" }
    guard let size = head.size else { return "" }
    return " has seen \(counted(size, "log entry", "log entries")) that no other head has seen"
  }

  private func describe(_ item: CausalExplanation) -> String {
    switch item.reason {
    case .onlyCandidate: "it was the only head that no other head had seen"
    case .smallest(let next):
      "it had seen the fewest log entries that no other head had seen (the "
        + "runner-up had \(next)); such a head comes last"
    case .smallerKey:
      "several heads had seen equally few log entries unseen by the others, "
        + "and this writer's key is the smallest (tie-break)"
    case .batch(let end):
      "a batch is never split, and the last log entry of its batch, \(names(end)), was already placed"
    }
  }
}
