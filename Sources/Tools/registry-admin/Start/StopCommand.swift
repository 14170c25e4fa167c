import ArgumentParser
import Corestore
import Glibc
import JSON
import RegistryNode
import ToolKit

struct StopCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stop", abstract: "Stop the node of a store, and wait until it has ended.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Option(help: ArgumentHelp("How long to wait at most (default: 60s).", valueName: "time"))
  var timeout: DurationArgument?

  @Flag(name: .customLong("kill"), help: "Kill the node with SIGKILL, like a crash. No acknowledged write is lost.")
  var isAbrupt = false

  func run() throws {
    let directory = Folder.absolute(try location.resolve().path)
    // A mistyped folder must not pass for a stopped node.
    guard NodeLock.wasTaken(directory: directory) || access(directory + "/store.db", F_OK) == 0 else {
      throw ToolError.system("cannot open a store at \(directory)", errno, hint: "name the node's folder with --store")
    }
    let time = DurationArgument(milliseconds: try Settings.timeoutMilliseconds(timeout, default: 60_000))
    var patience = WaitDeadline(directory: directory, milliseconds: time.milliseconds)
    var stopped: [Int32] = []
    // The stage for calls ends first, since it needs the others to sign what its callers wait for.
    for lock in NodeStage.allCases.reversed().map({ $0.path(in: directory) }) + [directory + "/" + NodeLock.fileName] {
      guard let process = try holder(of: lock) else { continue }
      guard kill(process, isAbrupt ? SIGKILL : SIGTERM) == 0 || errno == ESRCH else {
        throw ToolError.system("cannot stop process \(process)", errno)
      }
      while ProcessFiles(of: process).isAlive {
        guard patience.wait() else {
          throw ToolError(
            .temporary, "process \(process) has not ended within \(time)",
            hint: "the node may still be answering calls in progress; --kill ends "
              + "it at once, and loses no acknowledged write")
        }
      }
      stopped.append(process)
    }
    let output = Output.standard()
    guard !options.json else {
      return try output.line(["storage": .string(directory), "stopped": .array(stopped.map { .integer(Int64($0)) })])
    }
    try output.line(SafeText.line(stopped.isEmpty ? "no node is running in \(directory)" : "stopped \(directory)"))
  }

  /// The id in a lock file may be that of another container, so only a process that holds the file counts.
  private func holder(of lock: String) throws(ToolError) -> Int32? {
    // A lock that this user cannot read must not pass for a free one.
    if access(lock, R_OK) != 0, errno == EACCES {
      throw .system("cannot read \(lock)", EACCES, hint: "run this command as the owner of the store")
    }
    // A process that has just taken the lock has yet to write its id.
    for _ in 0..<50 {
      guard let process = NodeLock.holder(of: lock) else { return nil }
      if ProcessFiles(of: process).holds(lock), kill(process, 0) == 0 { return process }
      usleep(10_000)
    }
    throw ToolError(
      .refused, "cannot stop the node, because it runs as another user or in another container",
      hint: "stop the node as that user or in that container, or through its service manager")
  }
}
