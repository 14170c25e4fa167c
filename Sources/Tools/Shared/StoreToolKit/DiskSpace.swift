import Glibc
import ToolKit

public enum DiskSpace {
  /// With less free space than this, commits will soon fail.
  private static let least: UInt64 = 1 << 20

  /// The free bytes for the store in `directory`; nil when the system does not say.
  public static func free(_ directory: String) -> UInt64? {
    var disk = statvfs()
    guard statvfs(directory, &disk) == 0 else { return nil }
    return UInt64(disk.f_bavail) * UInt64(disk.f_frsize)
  }

  /// A line for people that says how little space the store in `directory` has; nil when there is enough.
  public static func shortage(_ directory: String) -> String? {
    guard let free = free(directory), free < least else { return nil }
    return "space on the disk: \(SizeArgument.text(free)) free"
  }
}
