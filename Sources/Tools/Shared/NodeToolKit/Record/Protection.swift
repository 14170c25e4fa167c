import NodeServer
import RegistryNode
import ToolKit

/// An option whose absence does harm that nobody notices, since the node keeps serving.
package enum Protection: String, CaseIterable {
  case writers = "--allow-write"
  case administrators = "--admin"
  case rights = "--rights"
  case tokens = "--http-tokens"
  case tokenForReading = "--http-read"
  case auditLog = "--write-log"
  case backup = "--backup"
  case backupOfSecrets = "--backup-secrets"
  case replicas = "--drives"
  case trash = "--trash"

  /// What follows when a node runs without the option.
  var consequence: String {
    switch self {
    case .writers: "the write permission that this option gave no longer applies"
    case .administrators: "the admin permission that this option gave no longer applies"
    case .rights: "the permissions in that file no longer apply"
    case .tokens: "the tokens in that file no longer work"
    case .tokenForReading: "HTTP clients may now be able to read without a token"
    case .auditLog: "writes are no longer recorded in the audit log"
    case .backup: "this node makes no backups"
    case .backupOfSecrets: "backups lack the node's secret keys"
    case .replicas: "this node keeps no replicas of models"
    case .trash: "deleted models stay in the trash for only \(Self.standardTrashTime / 86_400_000) days"
    }
  }

  /// Whether the option gives permissions to the callers that it names.
  var namesWriters: Bool { [.writers, .administrators, .rights].contains(self) }

  private static let standardTrashTime = Int64(NodeDriver.Settings().trashMilliseconds)

  /// Whether a node with these options has the protection.
  private func holds(in options: OptionList) -> Bool {
    let given = options[rawValue].options
    switch self {
    case .tokenForReading: return given.last?.value == "token"
    case .trash:
      let time = given.last?.value.flatMap { DurationArgument(argument: $0) }
      return (time?.milliseconds ?? 0) > Self.standardTrashTime
    default: return !given.isEmpty
    }
  }

  /// Whether a node with these options lacks the protection, and has a use for it.
  func isMissing(in options: OptionList, _ privacy: Privacy) -> Bool {
    switch self {
    case .tokens: options.servesHTTP && !holds(in: options)
    case .tokenForReading:
      options.servesHTTP && !holds(in: options) && (options.has(rawValue) ? !privacy.isPrivate : privacy.isChosenPublic)
    case .backupOfSecrets: options.has("--backup") && !holds(in: options)
    // Whoever names a shorter time means it.
    case .trash: !options.has(rawValue)
    default: !holds(in: options)
    }
  }

  /// The protections to expect of a node from now on, given that a process of it runs with these options.
  ///
  /// - Parameter stage: nil for a node in one process.
  static func expected(after options: OptionList, of stage: NodeStage?, before: OptionList) -> OptionList {
    var expected = before
    for protection in allCases where stage?.isResponsible(for: protection.rawValue) != false {
      let name = protection.rawValue
      if protection.holds(in: options) {
        // Beside `--open-write`, a permission keeps nobody from writing.
        if protection.namesWriters, options.has("--open-write") { continue }
        if protection.namesWriters { expected = expected.filter { $0.name != NodeRecord.restoredMark } }
        if expected[name] != options[name] { expected = expected.updated(with: options[name]) }
      } else if protection == .trash, options.has(name) {
        expected = expected.filter { $0.name != name }
      }
    }
    return expected
  }

  /// The protections without the places that they write to, since a copy of a node must not be advised to use those of its original.
  static func forCopy(_ protections: OptionList) -> OptionList {
    let outputs = [auditLog, backup].map(\.rawValue).filter(protections.has)
    return outputs.reduce(protections) { $0.updated(with: OptionList(name: $1)) }
  }
}
