import Corestore
import Glibc
import Pipelines
package import ToolKit

/// The file in a store's folder that takes the output of a node which `registry-admin start` has started.
package struct NodeLog: Sendable {
  package let path: String

  private static let maximumSize = 4 << 20

  package init(directory: String) { path = directory + "/node.log" }

  /// A descriptor for appending.
  package func open() throws(ToolError) -> Int32 {
    let descriptor = Glibc.open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard descriptor >= 0 else { throw .system("cannot open \(path)", errno) }
    StoreOwner.handOver(path)
    return descriptor
  }

  package func isOutput(of process: Int32) -> Bool {
    FileIdentity(path: path).map { $0 == FileIdentity(path: "/proc/\(process)/fd/2") } ?? false
  }

  /// Keeps the file below its size from now on, if this process writes to it.
  package func rotateInBackground() {
    guard isOutput(of: getpid()) else { return }
    try? WorkerThread.detach {
      while true {
        sleep(1)
        rotate(2)
      }
    }
  }

  /// Copies a full log to `node.log.1`, and empties it. It keeps its name, since the node's programs have it open, too.
  package func rotate(_ descriptor: Int32) {
    var status = stat()
    guard fstat(descriptor, &status) == 0, status.st_size > Self.maximumSize else { return }
    let bytes = Self.bytes(of: descriptor, from: max(0, status.st_size - 2 * Self.maximumSize))
    _ = ftruncate(descriptor, 0)
    guard let file = try? AtomicFile(path + ".1", mode: 0o600), (try? file.output.write(bytes)) != nil else { return }
    try? file.commit()
    StoreOwner.handOver(path + ".1")
  }

  /// What a file has from an offset on.
  package static func bytes(of descriptor: Int32, from offset: Int) -> [UInt8] {
    var (bytes, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 1 << 16))
    while bytes.count < 4 * maximumSize,
      case let count = pread(descriptor, &buffer, buffer.count, offset + bytes.count), count > 0
    {
      bytes += buffer[..<count]
    }
    return bytes
  }
}
