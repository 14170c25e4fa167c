import Glibc
import TestSupport
import Testing

extension Store {
  func drive(_ arguments: String...) throws -> Command.Result { try run("hc-drive", arguments) }
}

/// `hc-drive serve`, or another server of drives, in its own process.
struct DriveServer {
  let process: RunningCommand
  /// `KEY@HOST:PORT`.
  let peer: String
  var key: Substring { peer.prefix { $0 != "@" } }

  init(_ store: Store, _ arguments: String..., program: [String] = ["hc-drive", "serve"]) throws {
    process = try store.command(program[0], program[1...] + ["--listen", "127.0.0.1:0"] + arguments).start()
    var peer = ""
    try process.wait { _, errors in
      for line in errors.split(separator: "\n") where line.hasPrefix("listening ") { peer = String(line.dropFirst(10)) }
      return !peer.isEmpty
    }
    self.peer = peer
  }

  func stop() throws {
    process.signal(SIGTERM)
    #expect(try process.finish().status == 0)
  }
}
