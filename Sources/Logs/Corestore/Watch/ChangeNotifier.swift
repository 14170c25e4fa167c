#if canImport(Glibc)
internal import Glibc
#endif

/// Notifies other processes of a commit by writing eight bytes to a file that they watch.
final class ChangeNotifier {
  static let fileName = "notify"

  private let descriptor: Int32
  private var counter: UInt64 = 0

  /// Opens or creates the file. A failure is not an error: watchers then notice commits later, by polling.
  init(directory: String) {
    descriptor = open(
      directory + "/" + Self.fileName, O_RDWR | O_CREAT | O_CLOEXEC, SQLiteStorage.mode(ofStoreIn: directory))
    StoreOwner.handOver(directory + "/" + Self.fileName)
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  func notify() {
    guard descriptor >= 0 else { return }
    counter &+= 1
    _ = pwrite(descriptor, &counter, 8, 0)
  }
}
