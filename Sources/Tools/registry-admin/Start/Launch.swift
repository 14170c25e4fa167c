import ArgumentParser
import Glibc
import NodeServer
import NodeToolKit
import RegistryNode
import ServerToolKit
import ToolKit

/// What `run` and `start` do before the server runs: they check the options, and set the store up.
struct Launch {
  let run: RunOptions
  let location: StoreLocation
  let founding: FoundingOptions
  private let output: OutputOptions

  /// - Parameter starts: whether the node is about to start.
  init(_ run: RunOptions, at location: StoreLocation, _ output: OutputOptions, starts: Bool) throws {
    let isForeign = { (option: OptionList.Option) in option.effect == .ofRun && !option.setting.isTaken(by: nil) }
    if let option = run.given.options.first(where: isForeign) {
      throw ValidationError("unknown option '\(option.name)'")
    }
    let founding = try run.explaining { try Self.founding(in: run.options) }
    self.run = run
    self.location = run.location ?? location
    self.founding = founding
    self.output = output
    // A mistyped --bootstrap must not found a registry, since the node could then join no other one.
    let joins = try founding.isInvited || founding.neverCreates && !location.hasDatabase()
    try run.explaining {
      let checked = try CheckedRun(run, joins: joins)
      if starts { try checked.tryFirstStart(joins: joins) }
    }
  }

  private static func founding(in options: OptionList) throws -> FoundingOptions {
    // The parser's own error would show the usage of the group.
    do { return try FoundingOptions.parse(options.filter { $0.setting.takers.contains(.founding) }.words) } catch {
      throw ValidationError(FoundingOptions.message(for: error))
    }
  }

  /// The first of the node's options that is meant for callers without a permission.
  func optionForStrangers() throws -> String? { try run.settings.optionsForStrangers().first }

  func setUp(for purpose: Setup.Purpose, in attempt: StartAttempt? = nil) throws {
    let setup = Setup(
      location: location, options: output, founding: founding, listen: run.settings.listen,
      optionForStrangers: try optionForStrangers(), purpose: purpose, attempt: attempt)
    try setup.perform()
    try run.warnIfCopy(Reporter(isVerbose: false, isJSON: output.json))
  }

  /// The command line of the server, which reads the saved options itself.
  func serverArguments(_ options: OptionList) throws -> [String] {
    let own = options.filter { $0.setting.isTaken(by: nil) && !["--store", "--json"].contains($0.name) }
    return ["rpc-serve", "--storage", try location.resolve().path] + (output.json ? ["--json"] : []) + own.words
  }

  /// Replaces this process with a tool.
  static func become(_ arguments: [String]) throws {
    var words = (arguments + Messages.arguments).map { strdup($0) } + [nil]
    defer { for word in words { free(word) } }
    execvp(System.sibling(arguments[0]) ?? arguments[0], &words)
    throw ToolError.system(
      "cannot start \(arguments[0])", errno,
      hint: "the executable must be in the same folder as registry-admin, or on the PATH")
  }
}

/// `--without`, for the launchers.
struct OptionRemoval: ParsableArguments {
  @Option(
    name: .customLong("without"), parsing: .unconditionalSingleValue,
    help: ArgumentHelp("Remove this saved option, such as backup; repeatable.", valueName: "option"))
  var names: [String] = []
}

extension OptionList {
  /// The options of a launcher's command line, of which the launcher's own parser has taken `--sync` and `--without`.
  init(words: [String], at location: StoreLocation, without dropped: [String]) throws {
    try self.init(words: words)
    if let sync = location.sync { try append("--sync", sync.rawValue) }
    for name in dropped { try append("--without", name) }
  }

  func warnOfNeedlessWithout(given saved: OptionList?) {
    for name in droppedNames where saved?.has(name) != true {
      Messages.warning("--without has no effect on \(name), which is not among the saved options")
    }
  }
}
