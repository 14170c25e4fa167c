import Autobase
import Corestore
package import JSON
package import RegistryNode
import ToolKit

/// The protections that a running node has had, and now lacks. `status`, `doctor` and `/health` all take them from here.
package struct LostProtections {
  private struct Loss {
    /// The options of one name, as the node has had them.
    let options: OptionList
    let consequence: String
    /// Whether callers can write now who could not before.
    let opensWrites: Bool
    /// How to start the responsible process again, with all protections that this process lacks.
    let restart: String

    var text: String { "the node previously ran with \(options.text), but now does not: \(consequence)" }
  }

  /// The running process that is responsible for some protections.
  private struct Process {
    let id: Int32
    let stage: NodeStage?
    let options: OptionList
  }

  /// The store's folder as a word of a command. The commands name it themselves, since `/health` shows them, too.
  private let store: String
  private var all: [Loss] = []

  /// Why the protections cannot be compared; nil if their record can be read.
  private var failure: String?

  /// A sentence for each loss, or the reason why the losses are not known.
  package var texts: [String] { all.map(\.text) + [failure].compactMap(\.self) }

  package var json: JSON {
    .array(
      all.map { loss in
        [
          "option": .string(loss.options.names.joined()), "opensWrites": .bool(loss.opensWrites),
          "text": .string(loss.text), "remedy": .string(remedy(for: [loss])),
        ]
      })
  }

  /// How to get all protections back, and how to drop them on purpose; nil if no protection is lost.
  package var remedy: String? { all.isEmpty ? nil : remedy(for: all) }

  /// The problem that fails the node's health, if the losses let more callers write, or if nobody can tell.
  package var problems: [NodeWait] {
    let opening = all.filter(\.opensWrites)
    guard let first = opening.first else { return failure.map { [NodeWait(.unprotected, $0).asSentence] } ?? [] }
    let options = opening.map(\.options.text).joined(separator: " ")
    let text =
      "the node previously ran with \(options), but now does not: \(first.consequence); \(remedy(for: opening))"
    return [NodeWait(.unprotected, text).asSentence]
  }

  package init(of node: RegistryNode, directory: String) {
    let record = NodeRecord(directory: directory)
    store = SafeText.word(Folder.absolute(directory))
    let expected: OptionList
    do { expected = try record.protections() } catch {
      failure =
        "cannot check whether the node has lost protective options, such as --rights "
        + "or --backup: \(error.message); \(NodeRecord.damageRemedy)"
      return
    }
    guard !expected.options.isEmpty else { return }
    // A node that cannot read its privacy lets no stranger in.
    let privacy = (try? node.privacy()) ?? .private
    for process in Self.processes(record) {
      // The stage for peers turns callers away from a private database, unless it knows their permissions.
      let isDoor = process.stage == .peers && privacy.isPrivate
      let lost = expected.filter { option in
        guard let protection = Protection(rawValue: option.name) else { return false }
        let isOwn = process.stage?.isResponsible(for: option.name) != false || isDoor && protection.namesWriters
        return isOwn && protection.isMissing(in: process.options, privacy)
      }
      for protection in lost.names.compactMap(Protection.init) {
        let isOpen = protection.namesWriters && !privacy.isPrivate && Self.letsEveryCallerWrite(node, process.options)
        let otherwise =
          isDoor && protection.namesWriters
          ? "the stage \"peers\" now rejects the callers that were listed with this option"
          : protection.consequence
        let loss = Loss(
          options: lost[protection.rawValue], consequence: isOpen ? "every caller may now write" : otherwise,
          opensWrites: isOpen && !record.hasOnlyRestoredPermissions,
          restart: restart(process, with: lost, record))
        all.append(loss)
      }
    }
  }

  private func remedy(for losses: [Loss]) -> String {
    let restarts = Set(losses.map(\.restart)).sorted().joined(separator: ", and also ")
    let names = Set(losses.flatMap(\.options.names)).sorted().map { "--forget \($0.dropFirst(2))" }.joined(
      separator: " ")
    return
      "to get the protection back, \(restarts); if the change is intended, run "
      + "`registry-admin options --store \(store) \(names)`"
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

  private static func letsEveryCallerWrite(_ node: RegistryNode, _ options: OptionList) -> Bool {
    // A node that cannot read its members takes no write.
    guard let key = node.localKey, (try? node.base.member(key))?.isRemoved == false else { return false }
    return options.has("--open-write")
  }

  /// Says how to start a process again with the options that it lacks.
  private func restart(_ process: Process, with lost: OptionList, _ record: NodeRecord) -> String {
    // `--allow-write` excludes `--open-write`, and the other permissions would do little beside it.
    let isTooOpen =
      process.options.has("--open-write") && lost.names.contains { Protection(rawValue: $0)?.namesWriters == true }
    let wanted = process.options.filter { !$0.isDefault && !(isTooOpen && $0.name == "--open-write") }.updated(
      with: lost)
    let changes = (isTooOpen ? "--without open-write " : "") + lost.text
    if let stage = process.stage {
      return "end process \(process.id), and run `\(stage.repeatingCommand + " --store " + store + " " + changes)`"
    }
    if NodeLog(directory: record.directory).isOutput(of: process.id) {
      return "stop the node, and run `registry-admin start --store \(store) \(changes)`"
    }
    // Saved options that cannot be read are no way back.
    if let saved = try? record.saved(), saved.hasEffect(of: wanted) {
      return "restart the node as `registry-admin run --saved --store \(store)`"
    }
    // Readers of `/health` must not see a command of `--exec`, which may hold a secret.
    let shown = wanted.filter { !$0.isCommand }
    return "restart the node as `registry-admin run --store \(store) \(shown.text)`"
      + (shown == wanted ? "" : ", and add the node's options that run commands, such as --exec")
  }
}

extension OptionList {
  /// Whether a run with these options has all of the wanted ones, and is no more open.
  fileprivate func hasEffect(of wanted: OptionList) -> Bool {
    let hasAll = wanted.names.allSatisfy { $0 == "--json" || self[$0] == wanted[$0] }
    return hasAll && options.filter(\.opensNode).allSatisfy(wanted.options.contains)
  }
}
