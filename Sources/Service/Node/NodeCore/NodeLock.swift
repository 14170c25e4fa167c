import Corestore
import Glibc

/// The lock that makes a process the node of a store. The kernel releases it when the process ends, even after a crash.
///
/// The stages of a node share this lock, and each also holds an exclusive lock of its own.
public final class NodeLock {
  /// The file that this process has locked exclusively.
  package let descriptor: Int32
  private let shared: Int32?

  public static let fileName = "node.lock"

  /// Takes the lock of the store in `directory`.
  ///
  /// - Throws: ``RegistryNodeError/alreadyRunning(path:processID:)``, ``RegistryNodeError/lock(path:code:)``.
  public init(directory: String) throws(RegistryNodeError) { (descriptor, shared) = try Self.lock(directory, nil) }

  package init(directory: String, stage: NodeStage?) throws(RegistryNodeError) {
    (descriptor, shared) = try Self.lock(directory, stage)
  }

  private static func lock(_ directory: String, _ stage: NodeStage?) throws(RegistryNodeError) -> (Int32, Int32?) {
    let whole = directory + "/" + Self.fileName
    let first = try Self.take(whole, stage == nil ? LOCK_EX : LOCK_SH) { Self.holder(directory: directory) }
    var descriptor = first
    do throws(RegistryNodeError) {
      if let stage { descriptor = try take(stage.path(in: directory), LOCK_EX) { stage.holder(directory: directory) } }
    } catch {
      close(first)
      throw error
    }
    // Stages write nothing to the shared file, whose time must still show the start: see `ageMilliseconds`.
    futimens(first, nil)
    // The process id in the file is only for people and for the error above. Only the lock counts.
    let text = Array("\(getpid())\n".utf8)
    _ = ftruncate(descriptor, 0)
    _ = pwrite(descriptor, text, text.count, 0)
    return (descriptor, stage == nil ? nil : first)
  }

  deinit {
    close(descriptor)
    if let shared { close(shared) }
  }

  private static func take(_ path: String, _ kind: Int32, holder: () -> Int32?) throws(RegistryNodeError) -> Int32 {
    let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw .lock(path: path, code: errno) }
    StoreOwner.handOver(path)
    // Retry: a process that looks for the holder takes the lock briefly, and a killed holder needs a moment to exit.
    for _ in 0..<50 {
      if flock(descriptor, kind | LOCK_NB) == 0 { return descriptor }
      let code = errno
      guard code == EWOULDBLOCK else {
        close(descriptor)
        throw .lock(path: path, code: code)
      }
      usleep(10_000)
    }
    close(descriptor)
    throw .alreadyRunning(path: path, processID: holder())
  }

  /// The process that holds the lock of a store, or else that runs its first running stage; nil if there is neither.
  public static func holder(directory: String) -> Int32? {
    holder(of: directory + "/" + fileName) ?? NodeStage.allCases.compactMap { $0.holder(directory: directory) }.first
  }

  package static func holder(of path: String) -> Int32? { whileHeld(path, processID(in:)) }

  /// Reads a file that a process has locked exclusively; nil if the file is not locked in that way.
  package static func whileHeld<R>(_ path: String, _ read: (Int32) -> R?) -> R? {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    return flock(descriptor, LOCK_SH | LOCK_NB) == 0 ? nil : read(descriptor)
  }

  /// How long ago the node of a store, or the last of its stages, has started; nil if the lock file cannot be read.
  package static func ageMilliseconds(directory: String) -> UInt64? {
    var file = stat()
    guard stat(directory + "/" + fileName, &file) == 0 else { return nil }
    let start = Int64(file.st_mtim.tv_sec) * 1_000 + Int64(file.st_mtim.tv_nsec) / 1_000_000
    // A clock that was set back after the start must not keep the node young for hours.
    return (Int64(clamping: SystemClock.milliseconds()) - start).magnitude
  }

  /// Whether any process has ever been the node of a store.
  public static func wasTaken(directory: String) -> Bool { access(directory + "/" + fileName, F_OK) == 0 }

  private static func processID(in descriptor: Int32) -> Int32? {
    var bytes = [UInt8](repeating: 0, count: 16)
    let count = pread(descriptor, &bytes, bytes.count, 0)
    guard count > 0 else { return nil }
    return Int32(String(decoding: bytes[..<count].prefix { $0 != 10 }, as: UTF8.self))
  }
}
