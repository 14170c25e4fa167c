import Glibc
public import HypercoreArchive
public import ToolKit

extension BackupError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .damaged, .truncated, .unsound:
      ToolError(.integrity, "\(self)", hint: "nothing was restored; use another backup")
    case .notABackup: ToolError(.integrity, "\(self)")
    case .newer: ToolError(.incompatible, "\(self)", hint: "use a newer version of the program")
    case .system(let path, _, _) where isTaken:
      ToolError(
        .refused, "\(path) exists already and is not empty", hint: "restore the backup to a new or empty folder")
    case .system(let path, let operation, let code) where code == ENOSPC || code == EDQUOT:
      ToolError.system(
        "cannot \(operation) \(path)", code,
        hint:
          "a backup needs as much free space as the store takes, in the folder of its file or, for -, as its database "
          + "takes in $TMPDIR; a restored store needs it in its own folder")
    case .system(let path, let operation, let code): ToolError.system("cannot \(operation) \(path)", code)
    }
  }

  var isTaken: Bool {
    if case .system(_, _, let code) = self { code == EEXIST || code == ENOTEMPTY } else { false }
  }
}
