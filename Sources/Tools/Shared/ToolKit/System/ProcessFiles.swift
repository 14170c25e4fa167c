import Glibc

/// What `/proc` says about another process.
///
/// After `setcap`, the kernel hides the links `fd`, `cwd` and `exe` of a process even from its own user. The files `stat`,
/// `cmdline` and `/proc/locks` stay readable.
package struct ProcessFiles {
  private let process: Int32
  private var folder: String { "/proc/\(process)" }

  package init(of process: Int32) { self.process = process }

  /// Whether the process has the file at `path` open, or holds a `flock` on that file while its descriptors are hidden.
  package func holds(_ path: String) -> Bool {
    var status = stat()
    guard stat(path, &status) == 0 else { return false }
    let file = FileIdentity(status)
    let descriptors = Folder.names(in: folder + "/fd") ?? []
    if descriptors.contains(where: { FileIdentity(path: "\(folder)/fd/\($0)") == file }) {
      return true
    }
    // A line is `1: FLOCK ADVISORY WRITE PROCESS MAJOR:MINOR:INODE 0 EOF`. On btrfs, stat(2) names another device.
    return Self.text(of: "/proc/locks").split(separator: "\n").contains { line in
      let words = line.split(separator: " ")
      return words.count > 5 && words[1] == "FLOCK" && words[4] == "\(process)"
        && words[5].hasSuffix(":\(status.st_ino)")
    }
  }

  /// False once all threads have ended, even if the parent has not collected the status.
  package var isAlive: Bool {
    // The state follows the program's name, which is in parentheses and may contain any character.
    let line = Self.text(of: folder + "/stat")
    guard let nameEnd = line.lastIndex(of: ")") else {
      // The mount option hidepid hides the whole folder.
      return kill(process, 0) == 0
    }
    let hasFirstThreadEnded = line[nameEnd...].hasPrefix(") Z") || line[nameEnd...].hasPrefix(") X")
    let threadCount = Folder.names(in: folder + "/task")?.count ?? 0
    return !hasFirstThreadEnded || threadCount > 1
  }

  /// Whether the file of the program was replaced or deleted after the process began; false if the link is hidden.
  package var runsReplacedProgram: Bool {
    var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX) + 16)
    let count = buffer.withUnsafeMutableBytes { bytes in
      readlink(folder + "/exe", bytes.baseAddress!.assumingMemoryBound(to: CChar.self), bytes.count)
    }
    return count > 0 && String(decoding: buffer[..<count], as: UTF8.self).hasSuffix(" (deleted)")
  }

  private static func text(of path: String) -> String { String(decoding: content(of: path), as: UTF8.self) }

  /// The bytes of a file in `/proc`; empty if it cannot be read.
  static func content(of path: String) -> [UInt8] {
    let file = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return [] }
    defer { close(file) }
    var content: [UInt8] = []
    var piece = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let count = read(file, &piece, piece.count)
      if count > 0 { content += piece[..<count] } else if count == 0 || errno != EINTR { return content }
    }
  }
}
