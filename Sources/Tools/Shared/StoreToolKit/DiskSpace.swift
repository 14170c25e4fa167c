import Corestore
package import ToolKit

public enum DiskSpace {
  /// With less free space than this, commits will soon fail.
  private static let least: UInt64 = 1 << 20

  /// The free bytes for the store in `directory`; nil when the system does not say.
  public static func free(_ directory: String) -> UInt64? { Room.free(directory) }

  /// Refuses work before it begins when a disk has no room for it.
  package static func require(_ byteCount: UInt64, in folder: String, hints: [String]) throws(ToolError) {
    guard byteCount > 0, let free = free(folder), free < byteCount else { return }
    throw ToolError(
      .localIO,
      "the disk of \(folder) is too full: \(SizeArgument.text(byteCount)) are needed, and \(SizeArgument.text(free)) are free",
      hints: hints)
  }

  /// A line for people that says how little space the store in `directory` has; nil when there is enough.
  public static func shortage(_ directory: String) -> String? {
    guard let free = free(directory), free < least else { return nil }
    return "space on the disk: \(SizeArgument.text(free)) free"
  }
}
