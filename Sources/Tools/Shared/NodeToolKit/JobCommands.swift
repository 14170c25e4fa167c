import Corestore
import Glibc
import JSON
import NodeServer
import ToolKit

/// Runs a node's scheduled jobs as `registry-admin` processes, so that their crashes and their memory are not the node's.
struct JobCommands: ScheduledJobs {
  let backupTarget: (folder: String, hasSecrets: Bool)?
  let historyMilliseconds: UInt64?
  private let folder: String
  private let backupOptions: [String]
  private let compactionOptions: [String]
  /// Found at the start: after an upgrade, this process no longer has a path.
  private let program = System.sibling("registry-admin") ?? "registry-admin"

  /// Nil if the options ask for no job.
  init?(_ options: JobSettings) {
    guard options.folder != nil || options.historyAge != nil else { return nil }
    let secrets = options.includesSecrets ? ["--with-secrets"] : []
    folder = options.folder ?? ""
    backupTarget = options.folder.map { (Folder.absolute($0), options.includesSecrets) }
    backupOptions = secrets + (options.backupAge.map { ["--keep-within=\($0)"] } ?? [])
    compactionOptions = options.dropsHashes ? ["--drop-hashes"] : []
    historyMilliseconds = options.historyAge.map { UInt64($0.milliseconds) }
  }

  func checkBackupFolder(store: String, wasUsed: Bool) -> JobResult? {
    folderFlaw(store: store, wasUsed: wasUsed).map { JobResult(failure: $0, isFolderUnusable: true) }
  }

  private func folderFlaw(store: String, wasUsed: Bool) -> String? {
    func error(_ path: String) -> Int32 { access(path + "/.", R_OK | W_OK | X_OK) == 0 ? 0 : errno }
    var code = error(folder)
    if code == ENOENT {
      // The first backup creates the folder.
      code = error(Folder.parent(of: folder))
    }
    guard code == 0 else {
      let remedy = "; under systemd, add ReadWritePaths=\(folder) to the unit"
      return ToolError.system("cannot write to \(folder)", code).message + (code == EROFS ? remedy : "")
    }
    // Otherwise the backups would go to the disk beneath a missing mount.
    guard wasUsed, Folder.names(in: folder + "/snapshots")?.contains(where: { $0.hasSuffix(".tar.zst") }) != true else {
      return nil
    }
    let (storeWord, folderWord) = (SafeText.word(Folder.absolute(store)), SafeText.word(Folder.absolute(folder)))
    return "the earlier snapshots are missing from the backup folder \(folder), perhaps because its disk is not "
      + "mounted; mount the disk, or start a new series of backups: run "
      + "`registry-admin backup --store \(storeWord) --discontinue`, and then "
      + "`registry-admin backup --store \(storeWord) --repository \(folderWord)`"
  }

  func backUp(store: String) -> JobResult {
    run(["backup", "--store=\(store)", "--repository=\(folder)", "--scrub"] + backupOptions)
  }

  func compact(store: String, before length: UInt64) -> JobResult {
    run(["compact", "--store=\(store)", "--before=\(length)", "--yes", "--scheduled"] + compactionOptions)
  }

  private func run(_ arguments: [String]) -> JobResult {
    let words = ([program] + arguments + ["--json", "--errors=json"]).map { word in
      "'" + word.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    }
    // When memory runs out, the system should end the job and not the node.
    let command = "echo 1000 2>/dev/null >/proc/self/oom_score_adj; exec \(words.joined(separator: " ")) >&2"
    ProcessGroups.endWithThisProcess()
    do {
      var child = try ChildProcess(command, environment: [:], capturesErrors: true)
      child.closeInput()
      var (tail, item) = (ErrorTail(), pollfd(fd: child.errors, events: Int16(POLLIN), revents: 0))
      repeat { poll(&item, 1, -1) } while tail.read(child.errors)
      let status = child.waitForEnd(until: .now + .seconds(3_600)) ?? -1
      return Self.result(tail.lines(50, limit: 4_096), status: Int(status))
    } catch { return JobResult(failure: "\(error)") }
  }

  /// - Parameter lines: the output and the messages of a command.
  private static func result(_ lines: [String], status: Int) -> JobResult {
    let objects = lines.compactMap { try? JSON(parsing: Array($0.utf8)) }
    func messages(_ level: String) -> [String] {
      objects.filter { $0["level"]?.string == level }.compactMap { $0["message"]?.string }.map { SafeText.line($0) }
    }
    var result = JobResult()
    result.warnings = messages("warning")
    result.hints = messages("hint") + objects.flatMap { $0["hints"]?.array ?? [] }.compactMap(\.string)
    if status > 128 {
      result.failure = "the job's process was killed by signal \(status - 128)"
    } else if status != 0 {
      result.failure =
        messages("error").last ?? SafeText.line(lines.last ?? "the job's process exited with status \(status)")
    }
    result.isHeldBack = objects.contains { $0["heldBack"] == true }
    guard let snapshot = objects.last(where: { $0["complete"]?.bool == true }) else { return result }
    // The snapshot is good, and another one would not help the thinning.
    if let cause = result.failure.take() { result.warnings.append("deleting old snapshots failed: \(cause)") }
    result.summary = "snapshot \(snapshot["snapshot"]?.unsigned ?? 0)"
    if let numbers = snapshot["thinned"]?["snapshots"]?.array, let files = snapshot["thinned"]?["files"]?.unsigned {
      result.summary? += "; deleted \(counted(numbers.count, "snapshot")) and \(counted(Int(clamping: files), "file"))"
    }
    return result
  }
}
