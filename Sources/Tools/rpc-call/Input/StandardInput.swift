import CTee
import Glibc
import Tables
import ToolKit

/// What is known of standard input, and its reader.
enum StandardInput {
  /// Where the unread part of a file began when this was first asked; nil for a pipe or a terminal.
  static let fileStart: off_t? = {
    let offset = lseek(0, 0, SEEK_CUR)
    return kind == S_IFREG && offset >= 0 ? offset : nil
  }()

  static var kind: mode_t {
    var status = stat()
    return fstat(0, &status) == 0 ? status.st_mode & S_IFMT : 0
  }

  /// The first bytes in a pipe, which stay there for the next reader; empty for other input.
  ///
  /// A shell makes a pipe just before its commands start. So an older pipe that is still silent was merely left open, as by ssh.
  static func beginningOfPipe() -> [UInt8] {
    var (status, now, ends) = (stat(), timespec(), [Int32](repeating: 0, count: 2))
    guard kind == S_IFIFO, fstat(0, &status) == 0, clock_gettime(CLOCK_REALTIME, &now) == 0 else { return [] }
    let age = (now.tv_sec - status.st_ctim.tv_sec) * 1_000 + (now.tv_nsec - status.st_ctim.tv_nsec) / 1_000_000
    var request = pollfd(fd: 0, events: Int16(POLLIN), revents: 0)
    guard poll(&request, 1, Int32(min(max(1_000 - age, 0), 1_000))) > 0, pipe(&ends) == 0 else { return [] }
    defer { for end in ends { close(end) } }
    var bytes = [UInt8](repeating: 0, count: max(0, tee(0, ends[1], 1 << 16, 0)))
    return bytes.isEmpty || read(ends[0], &bytes, bytes.count) != bytes.count ? [] : bytes
  }

  /// Whether the parent process may have the same input, like a loop, a script or `timeout`.
  static var isInherited: Bool {
    var (own, parent) = (stat(), stat())
    guard fstat(0, &own) == 0, stat("/proc/\(getppid())/fd/0", &parent) == 0 else { return true }
    return (parent.st_dev, parent.st_ino) == (own.st_dev, own.st_ino)
  }

  /// What messages call it: the name of its file, if it has one.
  static let name: String = {
    var status = stat()
    guard kind == S_IFREG, fstat(0, &status) == 0, status.st_nlink > 0, let path = target(of: "/proc/self/fd/0") else {
      return "standard input"
    }
    guard let folder = target(of: "/proc/self/cwd"), path.starts(with: folder + [0x2f]) else {
      return String(decoding: path, as: UTF8.self)
    }
    return String(decoding: path.dropFirst(folder.count + 1), as: UTF8.self)
  }()

  static func reader(fields: [RequestField]?, _ dialect: TableDialect) -> RequestReader {
    let lines = RecordReader(
      descriptor: 0, name: name, framing: .textLines, encoding: dialect.encoding, limit: 2 * CallRequest.maximumSize)
    return RequestReader(LineSource(lines, name: name, dialect: dialect), fields: fields)
  }

  private static func target(of link: String) -> [UInt8]? {
    var path = [CChar](repeating: 0, count: 4096)
    let count = readlink(link, &path, 4096)
    return count > 0 ? path[..<count].map { UInt8(truncatingIfNeeded: $0) } : nil
  }

  /// The number of lines of a file; nil when it cannot be known.
  static func lineCount() -> UInt64? {
    guard var offset = fileStart else { return nil }
    var buffer = [UInt8](repeating: 0, count: 1 << 18)
    var lines: UInt64 = 0
    var last: UInt8 = 0x0a
    while true {
      let count = pread(0, &buffer, buffer.count, offset)
      guard count > 0 else { return count == 0 ? lines + (last == 0x0a ? 0 : 1) : nil }
      for byte in buffer[..<count] where byte == 0x0a { lines += 1 }
      last = buffer[count - 1]
      offset += count
    }
  }
}
