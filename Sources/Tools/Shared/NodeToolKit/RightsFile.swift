import Glibc
import HypercoreCrypto
import RegistryCalls
import RegistryNode
import ToolKit
import Transport

/// The file of `--rights`, or that of `--http-tokens`, which has no keys.
struct RightsFile: RightsSource {
  private struct Reading {
    var lines: [RightsLine] = []
    /// The words of the lines with a mistake.
    var doubtful: Set<String> = []
    var problem: ToolError?
  }

  private let path: String
  private let hasKeys: Bool
  private var stamp: [Int]?
  private var hangUpCount = Signals.hangUpCount
  private(set) var lines: [RightsLine] = []
  /// What was wrong with the file at the last look.
  private var problem: String?

  init(_ path: String, hasKeys: Bool) throws(ToolError) {
    (self.path, self.hasKeys, stamp) = (path, hasKeys, Self.stamp(path))
    let reading = try read()
    if let problem = reading.problem { throw problem }
    lines = reading.lines
  }

  /// Any caller can read the node's status, so the path and the flaw are only in the node's messages.
  var wait: NodeWait? {
    guard problem != nil else { return nil }
    let option = hasKeys ? "--rights" : "--http-tokens"
    return NodeWait(
      .permissionsFile,
      "a valid \(option) file (the node cannot restart with the current file; see the node's messages for the error)")
  }

  /// Follows the file. One that is gone or unreadable changes nothing. One with a mistake gives no new right, but still
  /// takes some away.
  mutating func follow() -> Bool {
    let isForced = exchange(&hangUpCount, with: Signals.hangUpCount) != hangUpCount
    let newStamp = Self.stamp(path)
    guard newStamp == nil || newStamp != stamp || isForced else { return false }
    let reading: Reading
    do { reading = try read() } catch {
      // The cause may end without a change of the file, so each call tries again.
      stamp = nil
      if isForced || error.message != problem { report(error) }
      return false
    }
    stamp = newStamp
    guard let fault = reading.problem else {
      lines = reading.lines
      problem = nil
      return true
    }
    lines.removeAll { line in
      !reading.lines.contains { $0.holder == line.holder && $0.grant.gives(line.grant) }
        && !reading.doubtful.contains(where: line.holder.isNamed)
    }
    report(fault)
    return true
  }

  private mutating func report(_ fault: ToolError) {
    problem = fault.message
    Messages.warning(
      "\(fault.message); the node keeps using \(lines.count) of the "
        + "\(hasKeys ? "permissions" : "tokens") that it read earlier")
  }

  private static func stamp(_ path: String) -> [Int]? {
    var status = stat()
    guard stat(path, &status) == 0 else { return nil }
    return [status.st_ctim.tv_sec, status.st_ctim.tv_nsec, status.st_size, Int(truncatingIfNeeded: status.st_ino)]
  }

  private func read() throws(ToolError) -> Reading {
    var status = stat()
    guard stat(path, &status) == 0 else { throw .system("cannot open \(path)", errno) }
    guard status.st_mode & S_IFMT == S_IFREG else { throw ToolError(.usage, "\(path) is not a file") }
    guard access(path, R_OK) == 0 else {
      throw .system(
        "cannot open \(path)", errno, hint: "make the server's user the owner of the file: chown \(geteuid()) \(path)")
    }
    var reader = try RecordReader(path: path, framing: .text)
    var reading = Reading()
    let text = String(decoding: try reader.next() ?? [], as: UTF8.self)
    let hint =
      "a valid line looks like \"write \(hasKeys ? "KEY-OR-" : "")TOKEN "
      + "NAME\"; `registry-admin make-token --right write FILE NAME` adds "
      + (hasKeys ? "a token, and `rpc-call --make-identity FILE` makes a key" : "such a line")
    for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      do { if let line = try RightsLine(line, hasKeys: hasKeys) { reading.lines.append(line) } } catch {
        reading.doubtful.formUnion(line.split(whereSeparator: \.isWhitespace).map(String.init))
        reading.problem = reading.problem ?? ToolError(.usage, "\(path):\(index + 1): \(error)", hint: hint)
      }
    }
    if !hasKeys, reading.lines.isEmpty, reading.problem == nil {
      reading.problem = ToolError(.usage, "the file \(path) contains no token", hint: hint)
    }
    // Every user who can read a token can use it.
    if SecretFile.exposure(status) != 0, !hasKeys || reading.lines.contains(where: \.grant.isOfToken) {
      reading.problem = ToolError(
        .refused, "other users can read or change the tokens in \(path)",
        hint: "chmod 600 \(path), and replace the tokens if another user may have read them")
    } else if SecretFile.exposure(status) & 0o022 != 0 {
      reading.problem = ToolError(
        .refused, "other users can change the permissions in \(path)", hint: "chmod go-w \(path)")
    }
    return reading
  }
}

extension Grant {
  fileprivate func gives(_ other: Grant) -> Bool {
    right.includes(other.right) && (prefixes == nil || other.prefixes == [] || prefixes == other.prefixes)
  }
}

extension RightsLine.Holder {
  fileprivate func isNamed(by word: String) -> Bool {
    self == Self(token: word) || self == (try? KeyIdentifier.decode(word)).map { .key($0) }
  }
}
