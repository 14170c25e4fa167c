package import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto

/// One run of a node, from its start to its end.
package struct NodeRun: Equatable, Sendable {
  /// Identifies the run: its start time in seconds, followed by 30 random bits.
  let id: UInt64
  /// Identifies the store's folder on this machine until it reboots. The store's lock lets only one run live in a
  /// place, so peers need not check a restart there.
  package let place: UInt64

  package init(id: UInt64, place: UInt64) { (self.id, self.place) = (id, place) }
}

extension NodeRun {
  package init(directory: String) {
    id = (SystemClock.milliseconds() / 1_000) << 30 | .random(in: 0..<1 << 30)
    var (folder, boot) = (stat(), [UInt8](repeating: 0, count: 64))
    let file = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC)
    defer { if file >= 0 { close(file) } }
    guard read(file, &boot, boot.count) > 0, stat(directory, &folder) == 0 else {
      place = id
      return
    }
    place = Blake2b.hash(boot + "\(folder.st_dev) \(folder.st_ino)".utf8).bytes.prefix(8).reduce(0) {
      $0 << 8 | UInt64($1)
    }
  }
}

extension NodeRun: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint64(id)
    writer.uint64(place)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (id, place) = (try reader.uint64(), try reader.uint64())
  }
}
