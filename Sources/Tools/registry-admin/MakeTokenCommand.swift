import ArgumentParser
import Glibc
import RegistryNode
import SystemPackage
import ToolKit
import Transport

struct MakeTokenCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "make-token",
    abstract: "Create a token for an HTTP client, add it to a permissions file, and print it.")

  @Option(
    name: .customLong("right"),
    help: ArgumentHelp(
      "The token's permission: read, write, admin, or write:PREFIX together with read; repeatable, and required.",
      valueName: "right"))
  var rights: [String] = []

  @Argument(
    help: "The permissions file of `rpc-serve --rights`; created if it is missing.",
    completion: .file())
  var file: String

  @Argument(help: "The name of the token's user, shown as the author of uploads.")
  var name: String

  /// The usual permissions, for a user who has chosen none.
  static let choices =
    "--right read allows reading everything; --right write also allows changing and deleting everything"

  func validate() throws {
    if rights.contains(where: ClusterGrant.isPrefixRead) {
      throw ValidationError(
        "a permissions file does not support read:PREFIX; use `registry-admin grant` to limit reading")
    }
    if rights.contains(where: { RightsLine.grant($0) == nil }) {
      throw ValidationError("--right must be read, write, write:PREFIX or admin")
    }
    try Self.check(name: name)
  }

  static func check(name: String) throws {
    guard !name.allSatisfy(\.isWhitespace), name.utf8.count <= 200,
      !name.unicodeScalars.contains(where: { $0.value < 32 }),
      !name.contains(where: \.isNewline)
    else { throw ValidationError("the name must be a single line of 1 to 200 bytes") }
  }

  func run() throws {
    let token = RightsLine.newToken()
    let lines = try lineRights().map { "\($0) \(token) \(name)\n" }.joined()
    do {
      let output = try FileDescriptor.open(file, .readWrite, options: [.create, .append], permissions: .ownerReadWrite)
      try output.closeAfter {
        let before = try contents(output)
        try output.writeAll("\(before.last ?? 10 == 10 ? "" : "\n")\(lines)".utf8)
        guard fsync(output.rawValue) == 0 else { throw Errno(rawValue: errno) }
      }
    } catch let error as Errno { throw ToolError.system("cannot write \(file)", error.rawValue) }
    let output = Output.standard()
    try output.line(token)
    try output.flush()
    PrefixCheck.warn(of: PrefixCheck.prefixes(of: rights), at: nil)
  }

  /// The first words of the token's lines in the file.
  private func lineRights() throws -> [String] {
    guard !rights.isEmpty else {
      throw ToolError(.usage, "--right must say what the token may do", hint: Self.choices)
    }
    guard !ClusterGrant.limits(rights) else {
      throw ToolError(
        .usage, "a token in a permissions file cannot be limited to reading a prefix",
        hints: [
          "to let the token read everything, add --right read", "to limit reading, use `registry-admin grant`",
        ])
    }
    // Every line allows reading. A separate line for `read` could be overlooked when the token is revoked.
    let writing = rights.filter { $0 != "read" }
    return writing.isEmpty ? ["read"] : writing
  }

  /// Refuses a file that the server would not take after another line.
  private func contents(_ input: FileDescriptor) throws -> [UInt8] {
    var status = stat()
    guard fstat(input.rawValue, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_size < 16 << 20 else {
      throw ToolError(.usage, "\(file) cannot be a permissions file: it must be a regular file smaller than 16 MiB")
    }
    guard SecretFile.exposure(status) == 0 else {
      throw ToolError(
        .refused, "refusing to add a token to \(file), because other users can read or change that file",
        hint: "chmod 600 \(file), and replace its tokens if another user may have read them")
    }
    var bytes = [UInt8](repeating: 0, count: status.st_size)
    _ = try bytes.withUnsafeMutableBytes { try input.read(fromAbsoluteOffset: 0, into: $0) }
    guard !bytes.contains(0), String(validating: bytes, as: UTF8.self) != nil else {
      throw ToolError(.usage, "\(file) is not UTF-8 text", hint: "if it is a permissions file, save it as UTF-8")
    }
    return bytes
  }
}
