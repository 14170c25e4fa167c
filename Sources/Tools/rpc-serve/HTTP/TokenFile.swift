import Glibc
import RegistryHTTP
import Synchronization
import ToolKit

/// The file with the tokens of HTTP clients. Every user who can read it can use them, so only the owner may.
final class TokenFile: Sendable {
  private let path: String
  private let known: Mutex<(stamp: [Int], tokens: [AccessToken])>

  init(_ path: String) throws {
    self.path = path
    known = Mutex((Self.stamp(path) ?? [], try Self.read(path)))
  }

  /// Follows the file. One that has gone changes nothing. One with a mistake adds no token, but still takes some away.
  var tokens: [AccessToken] {
    known.withLock { known in
      guard let stamp = Self.stamp(path), exchange(&known.stamp, with: stamp) != stamp else { return known.tokens }
      do { known.tokens = try Self.read(path) } catch {
        if let lines = try? Self.text(path).split(whereSeparator: \.isNewline) {
          let words = lines.map { $0.split(whereSeparator: \.isWhitespace) }.filter {
            $0.first?.hasPrefix("#") == false
          }
          known.tokens.removeAll { token in !words.joined().contains { token.matches(String($0)) } }
        }
        Messages.warning(
          "\((error as? ToolError)?.message ?? "\(error)"); of the earlier tokens, \(known.tokens.count) stay valid")
      }
      return known.tokens
    }
  }

  private static func stamp(_ path: String) -> [Int]? {
    var status = stat()
    return stat(path, &status) == 0 ? [status.st_ctim.tv_sec, status.st_ctim.tv_nsec, status.st_size] : nil
  }

  private static func read(_ path: String) throws -> [AccessToken] {
    var status = stat()
    guard stat(path, &status) == 0 else { throw ToolError.system("cannot open \(path)", errno) }
    guard status.st_mode & S_IFMT == S_IFREG else { throw ToolError(.usage, "\(path) is not a file") }
    guard status.st_mode & 0o077 == 0 else {
      throw ToolError(
        .refused, "other users can read or change the tokens in \(path)",
        hint: "chmod 600 \(path), and replace the tokens if another user may have read them")
    }
    guard access(path, R_OK) == 0 else {
      throw ToolError.system(
        "cannot open \(path)", errno, hint: "give it to the server's user: chown \(geteuid()) \(path)")
    }
    let lines = try text(path).split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    do { return try AccessToken.list(lines) } catch {
      throw ToolError(
        .usage, "\(path)\(error.line.map { ":\($0)" } ?? ""): \(error)",
        hint: "a line is: write TOKEN who uses it; `registry-admin make-token FILE NAME` adds one")
    }
  }

  /// The text of the file, however an editor has saved it.
  private static func text(_ path: String) throws(ToolError) -> String {
    var reader = try RecordReader(path: path, framing: .text)
    let bytes = try reader.next()
    return String(decoding: bytes ?? [], as: UTF8.self)
  }
}
