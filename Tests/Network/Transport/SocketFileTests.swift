import Glibc
import HypercoreCrypto
import TestSupport
import Testing

@testable import Transport

/// Sockets in the file system: whose place is taken, and what is left alone.
@Suite(.timeLimit(.minutes(5))) struct SocketFileTests {
  private let folder = TemporaryDirectory()
  private var path: String { folder.file("socket") }

  /// A socket of another program at the path.
  private func bind(_ type: __socket_type) throws -> Int32 {
    let descriptor = socket(AF_UNIX, Int32(type.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
    #expect(call(Glibc.bind, descriptor) == 0)
    return descriptor
  }

  private func call(
    _ function: (Int32, UnsafePointer<sockaddr>?, socklen_t) -> Int32, _ descriptor: Int32
  ) -> Int32 {
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
    return withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        function(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
  }

  private func expectRefusal(_ reason: String) async {
    do {
      let server = try await TestServer(addresses: [.unix(path: path)])
      await server.stop()
      Issue.record("the place of another server was taken")
    } catch {
      #expect("\(error)".contains(reason), "\(error)")
    }
    #expect(access(path, F_OK) == 0)
  }

  @Test func leftoverSocketIsReplaced() async throws {
    close(try bind(SOCK_STREAM))
    let server = try await TestServer(addresses: [.unix(path: path)])
    #expect(try await server.client().call("echo", [1]) == [1])
    var status = stat()
    #expect(lstat(path, &status) == 0 && status.st_mode & 0o777 == 0o600)
    await server.stop()
    #expect(access(path, F_OK) != 0)
  }

  /// A server that is too busy for new connections still counts as running.
  @Test func busyServerKeepsItsSocket() async throws {
    let busy = try bind(SOCK_STREAM)
    #expect(listen(busy, 0) == 0)
    var waiting: [Int32] = []
    while waiting.count < 100 {
      let client = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue), 0)
      waiting.append(client)
      if call(connect, client) != 0 { break }
    }
    #expect(errno == EAGAIN)
    await expectRefusal("another server is already listening on this socket")
    for descriptor in waiting + [busy] { close(descriptor) }
  }

  @Test func socketOfAnotherKindIsKept() async throws {
    let other = try bind(SOCK_DGRAM)
    await expectRefusal("it is unclear whether a server listens on it")
    close(other)
  }

  @Test func ordinaryFileIsKept() async throws {
    try folder.write("socket", [1])
    await expectRefusal("address already in use")
  }

  /// The file was removed, and another server has taken the path: its file is not this server's to remove.
  @Test func serverRemovesOnlyItsOwnFile() async throws {
    let first = try await TestServer(addresses: [.unix(path: path)])
    #expect(unlink(path) == 0)
    let second = try await TestServer(addresses: [.unix(path: path)])
    await first.stop()
    #expect(try await second.client().call("echo", [1]) == [1])
    await second.stop()
    #expect(access(path, F_OK) != 0)
  }
}
