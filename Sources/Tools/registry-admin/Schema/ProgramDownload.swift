import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto
import Registry
import RegistryClient
import RegistryNode
import RegistryToolKit
import ToolKit
import Transport

/// Fetches one program from the peers of a store's running node. Only its hash is trusted, not the peer that sends it.
struct ProgramDownload {
  private typealias Peer = (name: String, server: Fixed32)

  /// Stops a peer that sends without end.
  private static let maximumByteCount = 1 << 30

  private let request: ProgramRequest
  private let directory: String
  private let peers: [Peer]
  private let client: NodeClient

  init(_ request: ProgramRequest, _ store: Corestore, directory: String) throws {
    guard let nodes = LiveStatus.ask(directory: directory).status?.nodes else {
      throw ToolError(
        .temporary, "cannot fetch \(request.name): the node of this store is not running, or does not answer",
        hint: "start the node first")
    }
    let (own, socket) = try (RegistryNode.serverKey(in: store), StoreSocket(.tools, of: store, directory: directory))
    (self.request, self.directory) = (request, directory)
    peers = nodes.filter { $0.server != own && $0.presence != .silent }.compactMap { node in
      node.server.map { (node.name ?? KeyIdentifier.encode(node.key), $0) }
    }
    client = NodeClient(
      [PeerAddress(publicKey: own, address: .unix(path: socket.path))],
      over: try ConnectionPool(as: socket.keyPair, timeoutMilliseconds: 60_000), socket: socket, persists: false)
  }

  /// - Returns: the name of the node that has sent the program.
  func perform(installs: Bool) throws -> String {
    defer { client.connections.close() }
    let answers = try peers.map { (peer: $0, answer: try ask($0, offset: ProgramRequest.probe.offset).answer) }
    if let (peer, _) = answers.first(where: { $0.answer == .mended }) {
      throw ToolError(
        .refused,
        "the node \(peer.name) runs a corrected version of the program, the file "
          + "\(request.name).mended, instead of the version whose hash is in the schema",
        hint: "the corrected file cannot be fetched, because the schema has no hash for it; copy the "
          + "file from that node into \(StorePrograms.folder(ofStore: directory))")
    }
    // A peer that has not answered may only be slow.
    for (peer, _) in answers.filter({ $0.answer == .found }) + answers.filter({ $0.answer == nil }) {
      let file = try installs ? NewProgramFile(store: directory) : nil
      guard try download(from: peer, to: file) else { continue }
      try file?.install(as: request.name)
      return peer.name
    }
    let hints = answers.map { peer, answer in
      switch answer {
      case .found: "\(peer.name) sent a different or incomplete file"
      case .absent, .mended: "\(peer.name) has no executable with that name and hash"
      case .notAllowed: "\(peer.name) gives programs only to members, and to keys that have a permission"
      case nil: "\(peer.name) is not connected, does not answer, or runs JavaScript"
      }
    }
    throw ToolError(
      .temporary, "could not download the program \(request.name) from any member",
      hints: hints.isEmpty ? ["no other node is connected"] : hints)
  }

  /// - Returns: whether the whole file has arrived, with the pinned hash.
  private func download(from peer: Peer, to file: NewProgramFile?) throws -> Bool {
    let hash = SHA256()
    for offset in stride(from: 0, through: Self.maximumByteCount, by: ProgramRequest.partByteCount) {
      guard case (.found, let part) = try ask(peer, offset: offset) else { break }
      hash.update(part)
      try file?.output.write(Array(part))
      if part.count != ProgramRequest.partByteCount { return hash.finalize() == request.hash }
    }
    return false
  }

  private func ask(_ peer: Peer, offset: Int) throws -> (answer: ProgramRequest.Answer?, part: ArraySlice<UInt8>) {
    var request = request
    request.offset = UInt64(offset)
    // The node makes one call at a time to a peer, and may be asking it for its status.
    for pause: UInt32 in [0, 100_000, 900_000] {
      usleep(pause)
      let start = TransportLoop.now
      guard let reply = try? client.call(NodeMethod.relayProgram.rawValue, peer.server.bytes + request.encoded()) else {
        throw ToolError(
          .temporary, "cannot fetch \(request.name): the node of this store did not forward the request to its peers",
          hint: "\(here: "registry-admin status") shows what is wrong with the node")
      }
      if let first = reply.first { return (ProgramRequest.Answer(rawValue: first), reply.dropFirst()) }
      if TransportLoop.now > start + ProgramRequest.probe.milliseconds / 2 {
        Messages.note("\(peer.name) has not answered in time")
        break
      }
    }
    return (nil, [])
  }
}
