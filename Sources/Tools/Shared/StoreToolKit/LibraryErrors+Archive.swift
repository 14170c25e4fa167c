public import HypercoreArchive
public import ToolKit

extension ArchiveError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .notAnArchive: ToolError(.integrity, "\(self)", hint: "`hc-log export` writes archives")
    case .newer: ToolError(.incompatible, "\(self)", hint: "upgrade hypertools")
    case .damaged, .truncated:
      ToolError(.integrity, "\(self)", hint: "nothing was imported; export the logs again")
    case .conflict:
      ToolError(
        .integrity, "\(self)",
        hint: "nothing was imported; the log has two histories, because two "
          + "copies of its writer's store both appended to it")
    case .otherFork:
      ToolError(
        .refused, "\(self)",
        hint: "nothing was imported; use \(here: "hc-log replicate"), which can handle a truncated log")
    case .unclear: ToolError(.refused, "\(self)", hint: "first import an archive that has the missing blocks")
    case .system(let path, let operation, let code): ToolError.system("cannot \(operation) \(path)", code)
    }
  }
}

extension LogExportError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .truncated: ToolError(.temporary, "a log was truncated while it was being exported", hint: "try again")
    case .damaged(let blocks, let detail):
      ToolError(
        .integrity, "blocks \(blocks.lowerBound) to \(blocks.upperBound - 1) of a log are damaged: \(detail)",
        hint: "\(here: "hc-log verify") lists the damage; restore a backup, or fetch the log again from other peers")
    }
  }
}
