import Glibc

/// The marks that Windows leaves on scripts and on their output.
public enum WindowsText {
  private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]

  /// A line of a program without the byte order mark that PowerShell and .NET put before their first one.
  public static func unmarked(_ line: [UInt8]) -> [UInt8] {
    line.starts(with: byteOrderMark) ? Array(line.dropFirst(byteOrderMark.count)) : line
  }

  /// Why the script that a shell command names may not start, for which the shell only says "not found"; nil when its first
  /// line is in order.
  public static func flaw(ofScriptIn command: String) -> String? {
    let path = String(command.prefix { $0 != " " })
    var status = stat()
    guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
      var reader = try? RecordReader(path: path, framing: .lines, limit: 4096, isReplaceable: true),
      let line = try? reader.next(), unmarked(line).starts(with: "#!".utf8)
    else { return nil }
    let flaw = line.last == 0x0d ? "Windows line ends" : line.first != UInt8(ascii: "#") ? "a byte order mark" : nil
    return flaw.map { "the script \(path) cannot start, because it has \($0); `dos2unix \(path)` converts it" }
  }
}
