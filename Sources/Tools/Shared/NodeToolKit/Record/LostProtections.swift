import Autobase
package import JSON
package import RegistryNode
import ToolKit

/// The protections that a running node has had, and now lacks. `status`, `doctor` and `/health` all take them from here.
package struct LostProtections {
  package struct Loss {
    /// The options of one name, as the node has had them.
    let options: OptionList
    let consequence: String
    /// Whether callers can write now who could not before.
    let opensWrites: Bool
    /// How to start the responsible process again, with all protections that this process lacks.
    let restart: String

    package var text: String { "the node runs without its \(options.text): \(consequence)" }

    package var json: JSON {
      [
        "option": .string(options.names.joined()), "opensWrites": .bool(opensWrites), "text": .string(text),
        "remedy": .string(QuotedCommands.own.completed(LostProtections.remedy(for: [self]))),
      ]
    }
  }

  /// The running process that is responsible for some protections.
  private struct Process {
    let id: Int32
    let stage: NodeStage?
    let options: OptionList
  }

  package private(set) var all: [Loss] = []

  /// Why the protections cannot be compared; nil if their record can be read.
  private var failure: String?

  /// A sentence for each loss, or the reason why the losses are not known.
  package var texts: [String] { all.map(\.text) + [failure].compactMap(\.self) }

  /// How to get all protections back, and how to drop them on purpose; nil if no protection is lost.
  package var remedy: String? { all.isEmpty ? nil : Self.remedy(for: all) }

  /// The problem that fails the node's health, if the losses let more callers write.
  package var problems: [NodeWait] {
    let opening = all.filter(\.opensWrites)
    guard let first = opening.first else { return [] }
    let options = opening.map(\.options.text).joined(separator: " ")
    let text = "the node runs without its \(options): \(first.consequence); \(Self.remedy(for: opening))"
    return [NodeWait(.unprotected, text).asSentence]
  }

  package init(of node: RegistryNode, directory: String) {
    let record = NodeRecord(directory: directory)
    let expected: OptionList
    do { expected = try record.protections() } catch {
      failure = "the node's protections are not known: \(error.message)"
      return
    }
    guard !expected.options.isEmpty else { return }
    for process in Self.processes(record) {
      let lost = expected.filter { option in
        process.stage?.isResponsible(for: option.name) != false
          && Protection(rawValue: option.name)?.isMissing(in: process.options) == true
      }
      all += lost.names.compactMap(Protection.init).map { protection in
        let writers = protection.namesWriters ? Self.unnamedWriters(of: node, process.options) : nil
        return Loss(
          options: lost[protection.rawValue],
          consequence: writers.map { "\($0) may now write" } ?? protection.consequence,
          opensWrites: writers != nil, restart: Self.restart(process, with: lost, record))
      }
    }
  }

  private static func remedy(for losses: [Loss]) -> String {
    let restarts = Set(losses.map(\.restart)).sorted().joined(separator: ", and also ")
    let names = losses.flatMap(\.options.names).map { "--forget \($0.dropFirst(2))" }.joined(separator: " ")
    return "to get the protection back, \(restarts); to do without, run `registry-admin options \(names)`"
  }

  private static func processes(_ record: NodeRecord) -> [Process] {
    var holders: [(id: Int32, stage: NodeStage?)] = NodeStage.allCases.compactMap { stage in
      stage.holder(directory: record.directory).map { ($0, stage) }
    }
    if holders.isEmpty, let id = NodeLock.holder(directory: record.directory) { holders = [(id, nil)] }
    return holders.compactMap { id, stage in
      record.options(ofProcess: id, stage: stage).map { Process(id: id, stage: stage, options: $0) }
    }
  }

  /// Who may write without a permission; nil if nobody may.
  private static func unnamedWriters(of node: RegistryNode, _ options: OptionList) -> String? {
    // A node that cannot read its members or its grants takes no such write.
    guard let key = node.localKey, (try? node.base.member(key))?.isRemoved == false else { return nil }
    if options.has("--open-write") { return "every caller" }
    let namesWriters = Protection.allCases.contains { $0.namesWriters && options.has($0.rawValue) }
    let isOpen = try? node.base.reading { try !node.privacy().isPrivate && !node.settings().isRestricted() }
    return !namesWriters && isOpen == true ? "every user of this machine" : nil
  }

  /// Says how to start a process again with the options that it lacks.
  private static func restart(_ process: Process, with lost: OptionList, _ record: NodeRecord) -> String {
    // `--allow-write` excludes `--open-write`, and the other permissions would do little beside it.
    let isTooOpen =
      process.options.has("--open-write") && lost.names.contains { Protection(rawValue: $0)?.namesWriters == true }
    let wanted = process.options.filter { !$0.isDefault && !(isTooOpen && $0.name == "--open-write") }.updated(
      with: lost)
    let changes = (isTooOpen ? "--without open-write " : "") + lost.text
    if let stage = process.stage {
      return "end process \(process.id), and run `\(stage.repeatingCommand + " " + changes)`"
    }
    if NodeLog(directory: record.directory).isOutput(of: process.id) {
      return "stop the node, and run `registry-admin start \(changes)`"
    }
    // Saved options that cannot be read are no way back.
    if let saved = try? record.saved(), lost.names.allSatisfy({ saved[$0] == lost[$0] }) {
      return "restart the node as `registry-admin run --saved`"
    }
    // Readers of `/health` must not see a command of `--exec`, which may hold a secret.
    let shown = wanted.filter { !$0.isCommand }
    return "restart the node as `registry-admin run \(shown.text)`" + (shown == wanted ? "" : " with its commands")
  }
}
