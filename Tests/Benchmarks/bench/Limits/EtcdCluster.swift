import Glibc

/// Three nodes of etcd on the loopback, each a process with a directory of its own, and callers of the first. They speak
/// HTTP with JSON, which needs no library.
final class EtcdCluster {
  private var servers: [RunningProgram] = []
  private(set) var callers: HTTPCallers
  private var count = 0

  init(_ workspace: Workspace) throws {
    let program = try Self.program()
    let ports = try (0..<6).map { _ in try Self.freePort() }
    callers = HTTPCallers(port: ports[0])
    let members = (0..<3).map { "n\($0)=http://127.0.0.1:\(ports[3 + $0])" }.joined(separator: ",")
    for node in 0..<3 {
      let (client, peer) = ("http://127.0.0.1:\(ports[node])", "http://127.0.0.1:\(ports[3 + node])")
      servers.append(
        try RunningProgram(
          program,
          [
            "--name", "n\(node)", "--data-dir", workspace.fresh("etcd"), "--listen-client-urls", client,
            "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            "--initial-cluster", members, "--log-level", "error",
          ], errors: workspace.fresh("etcd-log")))
    }
    let deadline = now() + 20
    while (try? puts(1)) == nil {
      guard now() < deadline else { throw BenchError("etcd does not get ready") }
      callers = HTTPCallers(port: ports[0])
      usleep(100_000)
    }
  }

  /// Looks for etcd in the directories of `PATH`.
  private static func program() throws -> String {
    let path = getenv("PATH").map { String(cString: $0) } ?? ""
    for directory in path.split(separator: ":") where access("\(directory)/etcd", X_OK) == 0 {
      return "\(directory)/etcd"
    }
    throw BenchError("etcd is not installed (Debian: etcd-server)")
  }

  /// A port that nothing listens on.
  static func freePort() throws -> UInt16 {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    defer { close(descriptor) }
    var address = HTTPCall.loopback(0)
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let isBound = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, length) == 0 && getsockname(descriptor, $0, &length) == 0
      }
    }
    guard isBound else { throw BenchError("no free port") }
    return UInt16(bigEndian: address.sin_port)
  }

  /// A put of about as many bytes as a registry entry. etcd wants key and value in Base64, of which any letters are some.
  private func next() -> String {
    count += 1
    return Self.request("put", #"{"key":"\#(Self.key(count))","value":"\#(String(repeating: "A", count: 64))"}"#)
  }

  /// Puts entries one after the other, and gives the milliseconds of each.
  func puts(_ number: Int) throws -> [Double] { try callers.times(number, next) }

  /// Keeps `window` puts in flight until all are answered.
  func puts(_ number: Int, inFlight window: Int) throws -> Sample { try callers.rate(number, inFlight: window, next) }

  /// A linearizable read of one of the keys that were put, as all are that ask for nothing else.
  func get() -> String { Self.request("range", #"{"key":"\#(Self.key(.random(in: count / 2...count)))"}"#) }

  private static func request(_ method: String, _ body: String) -> String {
    "POST /v3/kv/\(method) HTTP/1.1\r\nHost: localhost\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
  }

  private static func key(_ number: Int) -> String {
    "entry" + String(repeating: "0", count: 11 - String(number).utf8.count) + String(number)
  }
}
