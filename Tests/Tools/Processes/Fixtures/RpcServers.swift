import Glibc
import TestSupport

/// A test server in its own process, with a folder for its socket.
final class RpcServer {
  let folder = TemporaryDirectory()
  let process: RunningCommand
  /// The server in the form `KEY@ADDRESS`.
  let name: String

  /// Starts `rpc-test-server` with these settings, on a Unix socket or on a loopback port.
  init(_ settings: String..., port: Bool = false) throws {
    let address = port ? "127.0.0.1:0" : "unix:" + folder.file("socket")
    process = try Command(Command.tool("rpc-test-server"), [address] + settings).start()
    try process.wait { output, _ in output.hasSuffix("\n") }
    name = String(String(decoding: process.output, as: UTF8.self).dropLast())
  }

  var key: String { String(name.prefix { $0 != "@" }) }
  var address: String { String(name.drop { $0 != "@" }.dropFirst()) }
  var port: Int { Int(address.split(separator: ":").last ?? "") ?? 0 }

  func call(_ arguments: String..., input: String = "") throws -> Command.Result {
    try rpcCall(["--server", name] + arguments, input: Array(input.utf8), environment: ["HYPERTOOLS_IDENTITY": ""])
  }
}

/// No settings and no cache of the user, and a time limit that a slow machine does not reach.
let callerEnvironment = [
  "HOME": "", "XDG_CONFIG_HOME": "", "XDG_CACHE_HOME": "", "NO_COLOR": "1", "HYPERTOOLS_TIMEOUT": "100s",
]

extension RunningCommand {
  /// Stops the program until SIGCONT. It keeps its ports and connections, but answers nothing.
  func suspend() {
    signal(SIGSTOP)
    var status: Int32 = 0
    while waitpid(process, &status, WUNTRACED) < 0, errno == EINTR {}
  }
}

/// Runs `rpc-call` as the ``Tester``, without the user's settings.
func rpcCall(
  _ arguments: [String], input: [UInt8] = [], environment: [String: String] = [:], folder: String? = nil
) throws -> Command.Result {
  try rpcCommand(arguments, input: input, environment: environment, folder: folder).run()
}

/// The command `rpc-call` as the ``Tester``, without the user's settings.
func rpcCommand(
  _ arguments: [String], input: [UInt8] = [], environment: [String: String] = [:], folder: String? = nil
) throws -> Command {
  let variables = callerEnvironment.merging(["HYPERTOOLS_IDENTITY": Tester.identity]) { $1 }.merging(environment) { $1 }
  return Command(try Command.tool("rpc-call"), arguments, input: input, environment: variables, folder: folder)
}

/// Listens on a loopback port and calls a function for each connection, on a thread of its own.
final class Listener: Sendable {
  private let reserved: ReservedPort
  var port: Int { reserved.number }

  init(_ handle: @escaping @Sendable (Int32) -> Void) throws {
    // The thread keeps the socket open until it ends: otherwise it could accept on a later one with the same number.
    let reserved = try ReservedPort()
    self.reserved = reserved
    guard listen(reserved.descriptor, 16) == 0 else { throw CommandError("cannot listen: error \(errno)") }
    Listener.thread {
      while true {
        let connection = accept(reserved.descriptor, nil, nil)
        if connection < 0 { return }
        _ = fcntl(connection, F_SETFD, FD_CLOEXEC)
        Listener.thread {
          handle(connection)
          shutdown(connection, Int32(SHUT_RDWR))
          close(connection)
        }
      }
    }
  }

  deinit { shutdown(reserved.descriptor, Int32(SHUT_RDWR)) }

  static func loopback(port: Int) -> sockaddr_in {
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = in_port_t(port).bigEndian
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    return address
  }

  static func read(_ descriptor: Int32, _ count: Int = 65_536) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: count)
    let received = recv(descriptor, &bytes, count, 0)
    return Array(bytes.prefix(max(0, received)))
  }

  @discardableResult
  static func write(_ descriptor: Int32, _ bytes: [UInt8]) -> Bool {
    send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count
  }

  private static func thread(_ body: @escaping @Sendable () -> Void) {
    final class Box {
      let body: @Sendable () -> Void
      init(_ body: @escaping @Sendable () -> Void) { self.body = body }
    }
    var thread = pthread_t()
    pthread_create(
      &thread, nil,
      {
        Unmanaged<Box>.fromOpaque($0!).takeRetainedValue().body()
        return nil
      }, Unmanaged.passRetained(Box(body)).toOpaque())
    pthread_detach(thread)
  }
}

extension Listener {
  /// Forwards bytes between a caller and a server, and changes byte `index` of the server's output.
  static func proxy(to port: Int, changing index: Int, by mask: UInt8) throws -> Listener {
    try Listener { caller in
      let server = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
      defer { close(server) }
      var address = loopback(port: port)
      let code = withUnsafePointer(to: &address) {
        $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
          connect(server, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
        }
      }
      guard code == 0 else { return }
      var offset = 0
      while true {
        var fds = [
          pollfd(fd: caller, events: Int16(POLLIN), revents: 0), pollfd(fd: server, events: Int16(POLLIN), revents: 0),
        ]
        guard poll(&fds, 2, 120_000) > 0 else { return }
        if fds[0].revents != 0 {
          let bytes = read(caller)
          guard !bytes.isEmpty, write(server, bytes) else { return }
        }
        if fds[1].revents != 0 {
          var bytes = read(server)
          guard !bytes.isEmpty else { return }
          if offset..<offset + bytes.count ~= index { bytes[index - offset] ^= mask }
          offset += bytes.count
          guard write(caller, bytes) else { return }
        }
      }
    }
  }
}
