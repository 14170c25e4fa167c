package import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto

/// One run of a node, from its start to its end.
package struct NodeRun: Equatable, Sendable {
  /// The id of the run: its start time in seconds, followed by 30 random bits.
  let id: UInt64
  /// The id of the store's folder on this machine, until the machine reboots. The store's lock lets only one run live in a
  /// place, so peers need not check a restart in the same place.
  package let place: UInt64

  package init(id: UInt64, place: UInt64) {
    self.id = id
    self.place = place
  }
}

extension NodeRun {
  private static let randomBitCount: UInt64 = 30

  /// A run that starts now, on the store in `directory`.
  package init(directory: String) {
    let startSeconds = SystemClock.milliseconds() / 1_000
    let randomBits = UInt64.random(in: 0..<(1 << Self.randomBitCount))
    let id = (startSeconds << Self.randomBitCount) | randomBits
    // An unknown place counts as a new place, so that peers check the run.
    self.init(id: id, place: Self.place(of: directory) ?? id)
  }

  /// The first 8 bytes of a hash of the machine's boot id, and of the device and inode of a folder; nil if the boot id or
  /// the folder cannot be read.
  private static func place(of directory: String) -> UInt64? {
    let file = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return nil }
    defer { close(file) }
    // The zeros after the boot id are hashed, too.
    var bootID = [UInt8](repeating: 0, count: 64)
    guard read(file, &bootID, bootID.count) > 0 else { return nil }
    var folder = stat()
    guard stat(directory, &folder) == 0 else { return nil }

    let hash = Blake2b.hash(bootID + "\(folder.st_dev) \(folder.st_ino)".utf8)
    return hash.bytes.prefix(8).reduce(0) { number, byte in (number << 8) | UInt64(byte) }
  }
}

extension NodeRun: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint64(id)
    writer.uint64(place)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    id = try reader.uint64()
    place = try reader.uint64()
  }
}
