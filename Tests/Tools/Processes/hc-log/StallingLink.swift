import TestSupport

/// A way to a server that passes only its first bytes on each connection, which then stays open. A download through it
/// cannot end before the test kills it, however fast the machine is.
final class StallingLink {
  private let folder = TemporaryDirectory()
  private let relay: RunningCommand
  /// `KEY@unix:PATH`, to be used in place of the server's address.
  let peer: String

  /// - Parameter server: `KEY@HOST:PORT`.
  init(to server: String, after byteCount: Int) throws {
    let (parts, socket) = (server.split(separator: "@"), folder.file("link"))
    relay = try Command(
      "socat",
      ["-d", "-d", "-t", "600", "UNIX-LISTEN:\(socket),fork,shut-none", "TCP:\(parts[1]),readbytes=\(byteCount)"]
    ).start()
    try relay.wait { _, messages in messages.contains("listening on") }
    peer = "\(parts[0])@unix:\(socket)"
  }
}
