import ArgumentParser
import Corestore
import Glibc
import StoreToolKit
import ToolKit

/// The options that select the logs a command works on: from a store, from archives, or from a pipe.
///
/// `--input` names logs of the store, or selects some from the archives and the pipe. Without it, the command uses the
/// writers of the store's base, or all logs that it receives.
struct LogSources: ParsableArguments {
  @OptionGroup var location: StoreLocation
  @OptionGroup var base: BaseOptions

  @Option(
    name: .customLong("input"),
    help: ArgumentHelp(
      "An input log, by name or key; repeatable (default: the writers of the base, or all piped logs).",
      valueName: "log"))
  var input: [LogReference] = []

  @Flag(name: .customLong("stdin"), help: "Read records of hc-stream(5) from standard input instead of a store.")
  var stdin = false

  @Option(
    name: .customLong("archive"),
    help: ArgumentHelp(
      "Read the logs from this archive (see hc-archive(5)) instead of a store; repeatable.", valueName: "file"),
    completion: .file())
  var archive: [String] = []

  /// Whether the logs come from a pipe or archives instead of a store.
  var isPiped: Bool { stdin || !archive.isEmpty }

  /// Whether to use the writers of a base in the store.
  var isOfBase: Bool { !isPiped && input.isEmpty }

  /// Opens the store of a base. `isKept` tells whether a node keeps the base there, rather than copies of its logs. Nil
  /// when the logs come from elsewhere.
  func openBase() throws -> (store: Corestore, isKept: Bool)? {
    guard isOfBase else { return nil }
    try warnOfUnreadPipe()
    guard base.base != nil else { return (try location.openNode(isReadOnly: true), true) }
    let store = try location.open(isReadOnly: true)
    return (store, try base.isKept(in: store))
  }

  /// Says which store is read if something is piped in. Cron gives its jobs a pipe, too, but closes it.
  func warnOfUnreadPipe() throws {
    var (status, input) = (stat(), pollfd(fd: 0, events: Int16(POLLIN), revents: 0))
    guard !isPiped, !location.isNamed, try Settings().value(.store) == nil, fstat(0, &status) == 0 else { return }
    let kind = status.st_mode & S_IFMT
    guard kind == S_IFIFO || kind == S_IFREG && status.st_size > 0 else { return }
    guard poll(&input, 1, 100) == 0 || input.revents & Int16(POLLIN) != 0 else { return }
    Messages.warning(
      "ignoring standard input, and reading the store "
        + "\(SafeText.word(try location.resolve().path)); pass --stdin to read standard input instead")
  }
}
