import Glibc

/// Three nodes of etcd on the loopback, each a process with a directory of its own, and a caller of the first. It speaks
/// gRPC, which is about twice as fast as etcd's gateway for JSON.
final class EtcdCluster {
  private var servers: [RunningProgram] = []
  private var caller: GRPCCaller?
  private var count = 0

  init(_ workspace: Workspace) throws {
    let program = try Self.program()
    let ports = try (0..<6).map { _ in try Self.freePort() }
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
      usleep(100_000)
      caller = try? GRPCCaller(port: ports[0])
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

  /// Puts entries one after the other, and gives the milliseconds of each.
  func puts(_ number: Int) throws -> [Double] { try connected().times(number, put) }

  /// Keeps `window` puts in flight until all are answered.
  func puts(_ number: Int, inFlight window: Int) throws -> Sample {
    try connected().rate(number, inFlight: window, put)
  }

  func gets(_ number: Int) throws -> [Double] { try connected().times(number, get) }
  func gets(_ number: Int, inFlight window: Int) throws -> Sample {
    try connected().rate(number, inFlight: window, get)
  }

  private func connected() throws -> GRPCCaller {
    guard let caller else { throw BenchError("not connected") }
    return caller
  }

  /// A put of about as many bytes as a registry entry.
  private func put() -> GRPCCaller.Request {
    count += 1
    return Self.request("Put", [Self.key(count), String(repeating: "A", count: 48)])
  }

  /// A linearizable read of one of the keys that were put, as all are that ask for nothing else.
  private func get() -> GRPCCaller.Request { Self.request("Range", [Self.key(.random(in: count / 2...count))]) }

  /// - Parameter fields: the first fields of a message of Protocol Buffers, each shorter than 128 bytes.
  private static func request(_ method: String, _ fields: [String]) -> GRPCCaller.Request {
    var message: [UInt8] = []
    for (number, text) in zip(UInt8(1)..., fields) { message += [number << 3 | 2, UInt8(text.utf8.count)] + text.utf8 }
    return GRPCCaller.Request(path: "/etcdserverpb.KV/" + method, message: message)
  }

  private static func key(_ number: Int) -> String {
    "entry" + String(repeating: "0", count: 11 - String(number).utf8.count) + String(number)
  }
}
