import Basics
import Glibc
import SystemPackage

/// The space on the disk of a store.
package struct Room {
  private static let reserveByteCount: UInt64 = 1 << 20

  private let store: String

  /// - Parameter store: the folder of the store.
  package init(store: String) { self.store = store }

  /// The bytes that this user may still write on the disk of a path; nil when the system does not say.
  package static func free(_ path: String) -> UInt64? {
    var disk = statvfs()
    // Some file systems know no sizes, and say that they have no blocks at all.
    guard statvfs(path, &disk) == 0, disk.f_blocks > 0 else { return nil }
    return UInt64(disk.f_bavail) * UInt64(disk.f_frsize)
  }

  /// The bytes that a node may fill with copies.
  package static func spare(_ path: String) -> UInt64? { free(path).map { $0 - min($0, margin(path)) } }

  /// Whether the database has taken half of what stays for it, so that copies must give way.
  package static func isCramped(_ path: String) -> Bool { free(path).map { $0 < margin(path) / 2 } == true }

  /// Whether so little is free that deleting must take small steps, and free the space of each before the next.
  package static func isTight(_ path: String) -> Bool { free(path) ?? .max < 48 << 20 }

  /// A twentieth of the disk stays for the database, but 8 MiB to 1 GiB.
  private static func margin(_ path: String) -> UInt64 { max(8 << 20, min(1 << 30, size(path) / 20)) }

  private static func size(_ path: String) -> UInt64 {
    var disk = statvfs()
    return statvfs(path, &disk) == 0 ? UInt64(disk.f_blocks) * UInt64(disk.f_frsize) : 0
  }

  /// Whether the disk is large enough to leave a part unused. A smaller one has no room for the files of models anyway.
  var affordsReserve: Bool { Self.size(store) > Self.margin(store) }

  /// A line for people if a node will soon take no more files.
  package static func warning(_ directory: String) -> String? {
    free(directory).flatMap { $0 < 2 * margin(directory) ? "space on the disk: only \(sizeText($0)) are free" : nil }
  }

  /// Whether a node may store what it can do without. That ends well before the ``warning(_:)``.
  package static func isAmple(_ path: String) -> Bool { free(path) ?? .max >= 3 * margin(path) }

  /// The bytes that a file takes on its disk; 0 when there is none.
  package static func taken(by path: String) -> UInt64 {
    var status = stat()
    return lstat(path, &status) == 0 ? UInt64(clamping: status.st_blocks) * 512 : 0
  }

  /// The file that keeps some space free of others. A store needs space even to be opened, and to delete something.
  package var reserve: String { store + "/reserve" }

  /// Makes the reserve if there is room for it. A store works without.
  package func makeReserve() {
    guard Self.free(store) ?? 0 > 2 * Self.reserveByteCount,
      let file = try? FileDescriptor.open(
        reserve, .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec],
        permissions: FilePermissions(rawValue: SQLiteStorage.mode(ofStoreIn: store)))
    else { return }
    StoreOwner.handOver(reserve)
    if (try? file.closeAfter { try file.reserve(Self.reserveByteCount) }) == nil { unlink(reserve) }
  }

  /// Gives up the reserve if the disk is full.
  package func useReserve() {
    var status = stat()
    guard Self.free(store) ?? .max < Self.reserveByteCount, lstat(reserve, &status) == 0,
      status.st_size == Self.reserveByteCount
    else { return }
    unlink(reserve)
  }

  /// A line for people if the store in `directory` has so little space that commits will soon fail. What the reserve has given
  /// up does not count.
  package static func shortage(_ directory: String) -> String? {
    guard let free = free(directory), free < 2 * reserveByteCount,
      free < reserveByteCount || access(Room(store: directory).reserve, F_OK) != 0
    else { return nil }
    return "space on the disk: \(sizeText(free)) free"
  }
}
