import Autobase
import Conflicts
import GraphDrawing
import ToolKit

struct ExplanationText {
  let names: NodeNames
  let options: OutputOptions
  let isKnown: Bool

  func write(_ item: NodeExplanation, _ operation: ShownOperation?, _ outcome: WriteOutcome?, to output: Output) throws
  {
    var table = Table()
    let key = output.isBrief ? names.shortKey(item.node.key) : options.text(item.node.key)
    table.add("entry", "\(names(item.node)), log entry \(item.node.length) of \(key)")
    table.add("place", "\(item.index), " + (item.isIndexed ? "final" : "not final yet"))
    table.add("holds", item.valueLength.map { counted($0, "byte") } ?? "no value: it is only an acknowledgement")
    if let operation { table.add(operation, names, isBrief: output.isBrief) }
    if let outcome { table.add("outcome", outcome.text) }
    if item.batch > 1 {
      table.add(
        "batch",
        "it is followed by "
          + "\(counted(item.batch - 1, "more log entry", "more log entries")) of the same atomic batch")
    }
    let kind = item.isVote ? "an indexer, so this log entry is a vote" : "a writer, not an indexer"
    if isKnown {
      table.add("written by", kind + (item.isMerge ? "; it also merges concurrent log entries of indexers" : ""))
    }
    for (i, reference) in item.references.enumerated() {
      table.add(i == 0 ? "refers to" : "", describe(reference))
    }
    if let before = item.before { table.add("comes after", "\(names(before.node)): " + after(before, item.node)) }
    if let next = item.after { table.add("comes before", "\(names(next.node)): " + before(next, item.node)) }
    if !isKnown {
      table.add("votes", "not known: these logs do not say who the indexers are")
    } else if let decision = item.decision {
      describe(decision, item, &table)
    } else {
      describeOpen(item, &table)
    }
    try table.write(to: output)
  }

  private func describe(_ reference: NodeExplanation.Reference) -> String {
    guard let index = reference.index else {
      return "\(names(reference.node)), "
        + (reference.isIndexed ? "final, and older than the part of the order shown here" : "not stored here")
    }
    return "\(names(reference.node)) at place \(index)" + (reference.isIndexed ? ", final" : "")
  }

  private func after(_ neighbour: NodeExplanation.Neighbour, _ node: Checkout) -> String {
    switch neighbour.precedence {
    case .dependency: "this log entry refers to it"
    case .smallerKey: "neither depends on the other, and the key of \(names(neighbour.node.key)) is smaller (tie-break)"
    case .earlierGroup: "it became final before this log entry"
    case .optimistic: "this log entry is optimistic (allowed from non-members), so it comes as late as possible"
    }
  }

  private func before(_ neighbour: NodeExplanation.Neighbour, _ node: Checkout) -> String {
    switch neighbour.precedence {
    case .dependency: "it refers to this log entry"
    case .smallerKey: "neither depends on the other, and the key of \(names(node.key)) is smaller (tie-break)"
    case .earlierGroup: "it was not yet final when this log entry became final"
    case .optimistic: "it is optimistic (allowed from non-members), so it comes as late as possible"
    }
  }

  private func describe(_ decision: OrderDecision, _ item: NodeExplanation, _ table: inout Table) {
    let decided = decision.nodes.map { names($0.node) }.joined(separator: ", ")
    if decision.nodes.contains(where: { $0.node == item.node }) {
      table.add(
        "final", decision.nodes.count == 1 ? "by itself" : "together with the other oldest log entries: \(decided)")
    } else {
      table.add("final", "together with \(decided), which has seen this log entry")
    }
    if let merge = decision.merge {
      table.add("through", "\(names(merge.node)), a final log entry that merges the concurrent log entries")
      describe(merge, &table)
    } else {
      decision.nodes.forEach { describe($0, &table) }
    }
  }

  private func describeOpen(_ item: NodeExplanation, _ table: inout Table) {
    let others = item.seenBy.filter { $0.key != item.node.key }
    table.add("seen by", others.isEmpty ? "no other indexer" : "first by " + names(others))
    if let poll = item.poll { describe(poll, &table) }
    if let wait = item.wait { table.add("waits for", describe(wait)) }
  }

  private func describe(_ poll: Poll, _ table: inout Table) {
    table.add("votes", "\(poll.votes.count) of \(poll.voters.count) for \(names(poll.node)), \(poll.majority) needed")
    for voter in poll.voters { table.add("", "\(names(voter.key)) " + describe(voter, poll)) }
    let more =
      poll.isNewerEverywhere
      ? "; every indexer has seen either such a majority, or \(names(poll.node)) without a competing log entry" : ""
    table.add(
      "quorum",
      "\(counted(poll.quorum.count, "indexer has", "indexers have")) seen a "
        + "majority of the votes, \(poll.majority) needed\(more)")
  }

  private func describe(_ voter: Poll.Voter, _ poll: Poll) -> String {
    let knowledge =
      switch voter.knowledge {
      case .none: ""
      case .newer: "; has seen \(names(poll.node)) without a competing log entry"
      case .quorum: "; has seen a majority of the votes"
      }
    return Self.describe(voter.answer, poll, names) + knowledge
  }

  static func describe(_ answer: Poll.Answer, _ poll: Poll, _ names: NodeNames) -> String {
    switch answer {
    case .vote(let node): "votes with \(names(node))"
    case .unseen: "has not voted: none of its log entries has seen \(names(poll.node))"
    case .competes(let node):
      "does not vote: its log entry \(names(node)) has not seen \(names(poll.node)), so the two compete"
    case .ambiguous(let node, let competitor):
      "does not vote: its log entry \(names(node)) has also seen \(names(competitor)), a competing log entry"
    }
  }

  private func describe(_ wait: NodeExplanation.Wait) -> String {
    switch wait {
    case .link(let keys): "an indexer (\(names(keys))) to write a log entry that has seen this one"
    case .merge(let tails, let keys):
      "an indexer (\(names(keys))) to write a log entry that merges the concurrent "
        + "log entries \(names(tails)); the merge then needs votes"
    case .votes(let node, let keys, let needed):
      "\(counted(needed, "more vote")) for \(names(node)), from: \(names(keys))"
    case .quorum(let node, let keys, let needed):
      "\(counted(needed, "more indexer")) (out of \(names(keys))) to confirm that "
        + "\(needed == 1 ? "it has" : "they have") seen the votes for \(names(node))"
    }
  }
}
