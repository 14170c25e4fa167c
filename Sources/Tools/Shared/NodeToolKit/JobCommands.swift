import Glibc
import JSON
import NodeServer
import ToolKit

/// Runs a node's scheduled jobs as `registry-admin` processes, so that their crashes and their memory are not the node's.
struct JobCommands: ScheduledJobs {
  let backupTarget: String?
  let historyMilliseconds: UInt64?
  private let folder: String
  private let backupOptions: [String]
  /// Found at the start: after an upgrade, this process no longer has a path.
  private let program = System.sibling("registry-admin") ?? "registry-admin"

  /// Nil if the options ask for no job.
  init?(_ options: JobOptions) {
    guard !options.given.isEmpty else { return nil }
    let secrets = options.includesSecrets ? ["--with-secrets"] : []
    folder = options.folder ?? ""
    backupTarget = options.folder.map { ([$0] + secrets).joined(separator: " ") }
    backupOptions = secrets + (options.backupAge.map { ["--keep-within=\($0.duration)"] } ?? [])
    historyMilliseconds = options.historyAge.map { UInt64($0.duration.milliseconds) }
  }

  func checkBackupFolder(wasUsed: Bool) -> String? {
    func error(_ path: String) -> Int32 { access(path + "/.", R_OK | W_OK | X_OK) == 0 ? 0 : errno }
    var code = error(folder)
    if code == ENOENT {
      // The first backup creates the folder.
      code = error(
        (folder.hasPrefix("/") ? "/" : "./") + folder.split(separator: "/").dropLast().joined(separator: "/"))
    }
    guard code == 0 else {
      let remedy = "; under systemd, add ReadWritePaths=\(folder) to the unit"
      return ToolError.system("cannot write to \(folder)", code).message + (code == EROFS ? remedy : "")
    }
    // Otherwise the backups would go to the disk beneath a missing mount.
    guard wasUsed, System.names(in: folder).count <= 2 else { return nil }
    return "the earlier snapshots are not in \(folder): mount its disk, or start again with "
      + "`registry-admin backup --repository \(SafeText.word(folder))`"
  }

  func backUp(store: String) -> String? {
    run(["backup", "--store=\(store)", "--repository=\(folder)"] + backupOptions)
  }

  func compact(store: String, before length: UInt64) -> String? {
    run(["compact", "--store=\(store)", "--before=\(length)", "--yes"])
  }

  private func run(_ arguments: [String]) -> String? {
    let words = ([program] + arguments + ["--quiet", "--errors=json"]).map { word in
      "'" + word.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    }
    // When memory runs out, the system should end the job and not the node.
    let command = "echo 1000 2>/dev/null >/proc/self/oom_score_adj; exec \(words.joined(separator: " ")) >/dev/null"
    ProcessGroups.endWithThisProcess()
    do {
      var child = try ChildProcess(command, environment: [:], capturesErrors: true)
      child.closeInput()
      var (tail, item) = (ErrorTail(), pollfd(fd: child.errors, events: Int16(POLLIN), revents: 0))
      repeat { poll(&item, 1, -1) } while tail.read(child.errors)
      let status = child.waitForEnd(until: .now + .seconds(3_600)) ?? -1
      guard status != 0 else { return nil }
      guard status <= 128 else { return "its process was ended by signal \(status - 128)" }
      let lines = tail.lines(10, limit: 4_096)
      let error = lines.compactMap { try? JSON(parsing: Array($0.utf8)) }.last { $0["level"]?.string == "error" }
      return SafeText.line(error?["message"]?.string ?? lines.last ?? "its process exited with status \(status)")
    } catch { return "\(error)" }
  }
}
