import Corestore
import Glibc
import HypercoreCrypto
import NodeServer
import ProtomuxRPC
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

/// Tries the addresses and the audit log of a node before its database is created, so that a start that must fail creates nothing.
///
/// A database that such a start left behind would refuse the `--schema` or `--join` of the corrected command.
final class FirstStartTrial: RPCService {
  private let directory: String

  init(directory: String) { self.directory = Folder.absolute(directory) }

  func listen(at addresses: [TransportAddress]) throws {
    let tried = addresses.filter { address in
      if case .unix(let path) = address { !isInNewFolder(path) } else { true }
    }
    for address in tried { try address.checkPlace() }
    let loop = try TransportLoop.forTool()
    defer { waiting { await loop.shutdown() } }
    let failure: (any Error)? = waiting { [self] in
      do {
        let server = try await RPCServer.start(on: loop, addresses: tried, keyPair: .random(), service: self)
        await server.drain(timeoutMilliseconds: 0)
        return nil
      } catch { return error }
    }
    if let failure { throw failure }
  }

  func bind(udpPort port: UInt16) throws(ToolError) {
    let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue), 0)
    defer { close(descriptor) }
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = port.bigEndian
    let result = withUnsafePointer(to: address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        Glibc.bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    if result != 0 {
      throw .system("cannot listen on UDP port \(port)", errno, hint: "choose another UDP port with --dht-port")
    }
  }

  func append(to path: String) throws(ToolError) {
    // A path such as /dev/stderr leads elsewhere in the node's own process.
    guard !isInNewFolder(path), !path.hasPrefix("/dev/"), !path.hasPrefix("/proc/") else { return }
    var status = stat()
    let exists = stat(path, &status) == 0
    if exists, status.st_mode & S_IFMT == S_IFDIR { throw .system("cannot write \(path)", EISDIR) }
    let place = exists ? path : Folder.parent(of: Folder.absolute(path))
    if access(place, W_OK) != 0 { throw .system("cannot write \(path)", errno) }
  }

  /// Whether the folder of a file will be created together with the store.
  private func isInNewFolder(_ path: String) -> Bool {
    let parent = Folder.parent(of: Folder.absolute(path))
    return access(parent, F_OK) != 0 && (directory + "/").hasPrefix(parent + "/")
  }

  func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    calls.map { _ in .failure(RPCError(RegistryFailure.refused("The node is starting", .catchingUp))) }
  }
}
