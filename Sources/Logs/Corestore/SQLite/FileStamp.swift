#if canImport(Glibc)
internal import Glibc
#endif

/// Identifies the file behind a name, and the time of its last change.
struct FileStamp: Equatable {
  private let device: dev_t
  private let number: ino_t
  /// The time of the last change, in nanoseconds since 1970.
  private let time: Int

  /// Nil when there is no file with this name.
  init?(_ path: String) {
    var info = stat()
    guard stat(path, &info) == 0 else { return nil }
    self.init(info)
  }

  init?(descriptor: Int32) {
    var info = stat()
    guard fstat(descriptor, &info) == 0 else { return nil }
    self.init(info)
  }

  private init(_ info: stat) {
    (device, number) = (info.st_dev, info.st_ino)
    time = info.st_ctim.tv_sec * 1_000_000_000 + info.st_ctim.tv_nsec
  }

  /// Whether both stamps belong to the same file, even if its content has changed.
  func isSameFile(as other: FileStamp?) -> Bool { device == other?.device && number == other?.number }

  /// Whether a change after `now`, in nanoseconds since 1970, is certain to give another stamp. The clocks of file
  /// systems are coarse; some count whole seconds.
  func isSettled(at now: Int) -> Bool { now - time > (time % 1_000_000_000 == 0 ? 3_000_000_000 : 50_000_000) }
}
