import CompactEncoding
import RegistryCalls
import ToolKit

/// The state of the view before a batch of writes. A user at a terminal is told its length, in order to undo the batch.
struct LoadStart: Sendable {
  private let status: Status
  private let collection: String?

  /// Nil if nobody is to be told, or the server does not say.
  init?(_ lookup: MethodLookup, _ runner: CallRunner) throws {
    let (kind, words) = (lookup.coding.kind, lookup.settings.method.split(separator: "-", maxSplits: 1))
    guard Terminal.errorIsTerminal, kind.isAboutRecords, kind.effect != .reads, !kind.changesMembers,
      let status = try Self.status(runner)
    else { return nil }
    let hasCollection = words.count == 2 && ["put", "patch", "delete"].contains(words[0])
    self.status = status
    collection = hasCollection ? SafeText.word(String(words[1])) : nil
  }

  private static func status(_ runner: CallRunner) throws -> Status? {
    let answer = try runner.call(CallKind("status"), CallRequest(body: []), isQuestion: true)
    return try? Status(decoding: answer.result.get())
  }

  /// For a batch whose end is not known.
  var text: String { "the view had the length \(status.viewLength) before; " + advice("\(status.viewLength)") }

  func tellEnd(_ runner: CallRunner) {
    // Until they are signed, the lengths of two nodes do not compare.
    guard let end = try? Self.status(runner), end.localKey == status.localKey else { return Messages.note(text) }
    let (before, after) = (status.viewLength, end.viewLength)
    guard after > before else { return }
    Messages.note("the view had the length \(before) before, and has \(after) now; " + advice("\(before) \(after)"))
    guard end.signedLength < after, end.writers?.count != 1 else { return }
    Messages.note("these lengths are not signed yet, so the writes of other nodes may still shift them")
  }

  private func advice(_ lengths: String) -> String {
    let command = collection.map { "`hdb-view diff --undo --collection \($0) \(lengths)`" }
    return "at that node, " + (command ?? "`hdb-view diff --undo \(lengths)`") + " prints the writes that lead back"
  }
}
