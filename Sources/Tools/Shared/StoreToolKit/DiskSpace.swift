import Corestore
package import ToolKit

public enum DiskSpace {
  /// The free bytes for the store in `directory`; nil when the system does not say.
  public static func free(_ directory: String) -> UInt64? { Room.free(directory) }

  /// Refuses work before it begins when a disk has no room for it.
  package static func require(_ byteCount: UInt64, in folder: String, hints: [String]) throws(ToolError) {
    guard byteCount > 0, let free = free(folder), free < byteCount else { return }
    throw ToolError(
      .localIO,
      "the disk of \(folder) is too full: \(sizeText(byteCount)) are needed, and \(sizeText(free)) are free",
      hints: hints)
  }
}
