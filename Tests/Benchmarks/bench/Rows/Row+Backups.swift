import Glibc

extension Row {
  /// Both programs save the same store into a repository on the same disk, and sync what they write.
  static let backups = [
    Row(
      name: "backup-first", title: "first backup of 2 GiB into a repository", unit: .gigabytesPerSecond,
      aim: .share(1), limit: "`restic backup` of the store"
    ) { workspace in
      let store = try BackedUpStore(workspace)
      return Pair(ours: { try store.first(.ours) }, limit: { try store.first(.restic) })
    },
    Row(
      name: "backup-second", title: "second backup, with no new files", unit: .milliseconds, aim: .share(1),
      limit: "`restic backup` of the store"
    ) { workspace in
      let store = try BackedUpStore(workspace)
      _ = try (store.first(.ours), store.first(.restic))
      return Pair(
        ours: { .quantity(try store.backUp(.ours) * 1e3) }, limit: { .quantity(try store.backUp(.restic) * 1e3) })
    },
  ]
}

/// A registry's store with a drive of large files, and a repository for each program.
private final class BackedUpStore {
  enum Tool { case ours, restic }

  private let workspace: Workspace
  private let folder: String
  private let gigabytes: Double

  init(_ workspace: Workspace) throws {
    let files = try ModelFiles(workspace, megabytes: 2048)
    defer { workspace.drop(files.folder) }
    (self.workspace, folder, gigabytes) = (workspace, workspace.fresh("backups"), files.gigabytes)
    mkdir(folder, 0o700)
    try shell("registry-admin init; hc-drive create model; hc-drive import '\(files.folder)' model")
  }

  deinit { workspace.drop(folder) }

  /// Making the repository does not count for restic, which spends seconds on its key. Both find the files cached.
  func first(_ tool: Tool) throws -> Sample {
    workspace.drop("\(folder)/\(tool)")
    try shell((tool == .restic ? "restic init; " : "") + "cat '\(folder)'/store/files/*; sync")
    return Sample(operations: gigabytes, seconds: try backUp(tool))
  }

  /// Returns the seconds that it took.
  func backUp(_ tool: Tool) throws -> Double {
    let start = now()
    try shell(tool == .ours ? "registry-admin backup --repository '\(folder)/ours'" : "restic backup '\(folder)/store'")
    return now() - start
  }

  private func shell(_ command: String) throws {
    let script = """
      export PATH='\(workspace.tools)':"$PATH" HYPERTOOLS_STORE='\(folder)/store'
      export RESTIC_REPOSITORY='\(folder)/restic' RESTIC_CACHE_DIR='\(folder)/cache' RESTIC_PASSWORD=bench
      \(command)
      """
    let errors = folder + "/errors"
    guard try Program("/bin/sh", ["-ec", script], errors: errors).wait() == 0 else {
      throw BenchError(try readText(errors))
    }
  }
}
