import ArgumentParser
package import NodeServer
package import RegistryNode
import StoreToolKit
package import ToolKit

/// The options of one run of a node or of a stage: those of its command line, over those that its store has saved.
package struct RunOptions {
  /// Nil for a node in one process.
  package let stage: NodeStage?
  package let given: OptionList
  /// The saved options that apply, and that the command line does not replace.
  package let inherited: OptionList
  package let settings: NodeSettings
  /// With the run's `--sync`; nil for a run without saved options.
  package private(set) var location: StoreLocation?

  package var options: OptionList { inherited.updated(with: given) }

  /// - Parameter location: nil for a run that neither reads nor saves options.
  package init(_ given: OptionList, stage: NodeStage?, at location: StoreLocation?) throws {
    let saved = try location.flatMap { try SavedOptions(directory: $0.resolve().path).read()?.applying(to: $0) }
    try self.init(given, over: saved, stage: stage, at: location)
  }

  package init(_ given: OptionList, over saved: OptionList?, stage: NodeStage?, at location: StoreLocation?) throws {
    if let name = given.droppedNames.first(where: given.has) {
      throw ValidationError("only one of \(name) and --without \(name.dropFirst(2)) can be given")
    }
    let own = (saved ?? OptionList()).dropping(given.droppedNames).filter { option in
      !given.has(option.name) && (stage == nil || option.setting.isTaken(by: stage))
    }
    // A saved option waits for the option that it needs, as `--cluster` does for its secret.
    let idle = own.updated(with: given).idle
    let inherited = own.filter { !idle.has($0.name) }
    self.stage = stage
    self.given = given
    self.inherited = inherited
    settings = try Self.explaining(inherited) { try NodeSettings(inherited.updated(with: given)) }
    self.location = location
    if let sync = settings.sync { self.location?.sync = sync }
  }

  /// Adds to a failure of `body` which options the user has not typed.
  package func explaining<Result>(_ body: () throws -> Result) throws -> Result {
    try Self.explaining(inherited, body)
  }

  private static func explaining<Result>(_ inherited: OptionList, _ body: () throws -> Result) throws -> Result {
    do { return try body() } catch  where !inherited.isEmpty {
      let hint = "the saved options are \(inherited.textWithoutCommands); --without NAME drops one"
      let wrongUse = (error as? ValidationError).map { ToolError(.usage, $0.message) }
      guard var failure = wrongUse ?? (error as? any ToolErrorConvertible)?.toolError else {
        Messages.hint(hint)
        throw error
      }
      failure.hints.append(hint)
      throw failure
    }
  }

  /// Root must not run the commands of another user, nor write to the files that this user names.
  package func refuseForeignOptions() throws {
    guard let location, !inherited.isEmpty else { return }
    try SavedOptions(directory: location.resolve().path).refuseAsRoot()
  }

  /// Says once what the first run of a restored or adopted store lacks.
  package func warnIfCopy(_ reporter: Reporter) throws {
    guard let directory = try location?.resolve().path, FirstRun.copied.isNoted(in: directory) else { return }
    if let text = SavedOptions(directory: directory).lacks(ofCopyWith: options) {
      reporter.warning(text, event: "options")
    }
    FirstRun.copied.end(in: directory)
  }

  /// Saves and records the options of this process, which has begun to serve. So a start that fails changes nothing.
  ///
  /// A failure is only reported, since a node must also start on a full disk.
  func save(in directory: String, isPrivate: Bool, _ reporter: Reporter) {
    func attempt(_ what: String, _ step: () throws -> Void) {
      do { try step() } catch {
        reporter.warning("\(what): \((error as? ToolError)?.message ?? "\(error)")", event: "options")
      }
    }
    // The process has read the settings before, and has reported a failure.
    let ofUser = (try? options.missingSettings(of: stage) { try Settings().value($0) }) ?? OptionList()
    let own = given.filter { $0.effect != .ofProcess && $0.effect != .setsUp }.absolute
    // A saved setting would hide later changes of the environment, which is wanted only for a protection.
    let lasting = lastingPart(of: own, isPrivate: isPrivate).updated(with: ofUser.filter { $0.effect == .protects })

    let store = SavedOptions(directory: directory)
    var saved = OptionList()
    attempt("the options could not be saved, and apply only to this run") {
      guard !store.areOfAnotherUser else { return }
      try store.change(warn: { reporter.warning($0, event: "options") }) { old in
        let kept = (old ?? OptionList()).dropping(given.droppedNames).filter {
          $0.effect != .setsUp && !(isPrivate && $0.term == .whilePublic)
        }
        let new = kept.updated(with: lasting.filter { kept[$0.name] != lasting[$0.name] })
        return old == nil && new.isEmpty ? nil : new
      }
      saved = try store.read() ?? saved
    }
    let all = own.updated(with: ofUser)
    let unsaved = all.filter { saved[$0.name] != all[$0.name] }
    attempt("cannot record the options of this run in the store") {
      try RunRecord(directory: directory).write(
        inherited.updated(with: all).withTerm(.lasting).updated(with: unsaved.withTerm(.oneRun)), of: stage)
    }
    FirstRun.created.end(in: directory)
  }

  /// The options of a command line that later runs get, too.
  private func lastingPart(of own: OptionList, isPrivate: Bool) -> OptionList {
    let peers = own.filter { $0.effect == .opensIfPrivate && !isPrivate }.withTerm(.whilePublic)
    return peers.updated(
      with: own.filter { option in
        // The stage `calls` can listen, too, but the saved address is that of the stage `peers`.
        [.plain, .locates, .protects, .deletes].contains(option.effect) && option.setting.isTaken(by: stage)
          && option.canBeSaved
      })
  }
}

extension OptionList {
  /// These saved options without those whose time is over in a store.
  package func applying(to location: StoreLocation) throws -> OptionList {
    guard options.contains(where: { $0.effect == .setsUp || $0.term == .whilePublic }) else { return self }
    // A node that cannot read its privacy lets no stranger in.
    let privacy = try location.readDatabase { (try? RegistryNode($0).privacy()) ?? .private }
    return filter { $0.term == .whilePublic ? privacy?.isPrivate == false : privacy == nil || $0.effect != .setsUp }
  }
}
