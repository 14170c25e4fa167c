package import Backups
import Glibc
public import HypercoreArchive
public import ToolKit

extension BackupError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .damaged, .truncated, .unsound:
      ToolError(.integrity, "\(self)", hint: "nothing was restored; use another backup")
    case .notABackup: ToolError(.integrity, "\(self)")
    case .newer: ToolError(.incompatible, "\(self)", hint: "upgrade hypertools")
    case .system(let path, _, _) where isTaken:
      ToolError(
        .refused, "\(path) exists already and is not empty", hint: "restore the backup to a new or empty folder")
    case .system(let path, let operation, let code) where code == ENOSPC || code == EDQUOT:
      ToolError.system(
        "cannot \(operation) \(path)", code,
        hint: "free some disk space: a backup or a restored store is about as large as the original store")
    case .system(let path, let operation, let code): ToolError.system("cannot \(operation) \(path)", code)
    }
  }
}

extension BackupFailure: ToolErrorConvertible {
  package var toolError: ToolError {
    let status: ExitStatus =
      switch kind {
      case .negative: .negative
      case .usage: .usage
      case .temporary: .temporary
      case .integrity: .integrity
      case .refused: .refused
      case .localIO: .localIO
      }
    return ToolError(status, message, hints: hints)
  }
}

extension Repository.NotARepository: ToolErrorConvertible {
  package var toolError: ToolError {
    ToolError(
      .negative, "\(path) is not a backup repository",
      hint: "\(here: "registry-admin backup --repository DIR") creates a repository in a new or empty folder")
  }
}
