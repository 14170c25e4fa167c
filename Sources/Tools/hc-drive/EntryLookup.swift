import ByteCoding
import Corestore
import HypercoreCrypto
import ProtomuxRPC
import Registry
import RegistryNode
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

/// Finds the drive that an entry of a registry names: in the registry of the store, or else by asking nodes of one.
struct EntryLookup {
  let name: String
  let location: StoreLocation
  /// The nodes to ask.
  let peers: PeerOptions?

  func driveKey() throws -> Fixed32 {
    let view = try storedView()
    if let other = try view?.records.definition(), !other.isRegistry {
      if let peers, !peers.peers.isEmpty { return try ask(peers) }
      throw Self.noRegistry("the store holds the database \(other.name)", name)
    }
    if let entry = try view?.get(name) { return entry.driveKey }
    if let peers, !peers.peers.isEmpty { return try ask(peers) }
    guard view == nil else {
      throw ToolError(.negative, "the registry has no entry \(name)", hint: "`hdb-view scan` lists the entries")
    }
    throw ToolError(
      .negative, "the store holds no registry in which to look up \(name)",
      hints: ["--store names another store", "--peer KEY@ADDRESS asks a node of the registry"])
  }

  private static func noRegistry(_ finding: String, _ name: String) -> ToolError {
    ToolError(
      .negative, "\(finding), which is no registry, so it has no entry \(name)",
      hint: "name the drive by its key, or a node of a registry with --peer KEY@ADDRESS")
  }

  /// The registry or other database that the store holds, if it does.
  private func storedView() throws -> RegistryView? {
    let store: Corestore
    do { store = try location.open(isReadOnly: true) } catch StoreError.missing { return nil }
    return try RegistryNode.baseKey(in: store) == nil ? nil : RegistryNode(store).view
  }

  private func ask(_ peers: PeerOptions) throws -> Fixed32 {
    let timeout = UInt64(clamping: try Settings.timeoutMilliseconds(peers.timeout))
    let loop = try TransportLoop.forTool()
    defer { waiting { await loop.shutdown() } }
    try loop.find(peers.peers, in: peers.dht)
    var failure: ToolError?
    var answering: ServerArgument?
    var settings = TransportSettings(patienceMilliseconds: timeout)
    if peers.peers.count == 1 { settings.persistenceMilliseconds = timeout }
    for peer in peers.peers {
      let answer = waiting { [name, settings] in await Self.ask(peer, for: name, on: loop, settings, timeout) }
      do { if let entry = try answer.get().entry { return entry.driveKey } else { answering = peer } } catch {
        failure = error
        if peers.peers.count > 1 { Messages.warning(error.message) }
      }
    }
    if let failure, answering == nil { throw failure }
    let dht = answering?.address == .dht && peers.dht.isOnCommandLine ? " --dht NODES" : ""
    let server = Remedy.word(answering?.description ?? "KEY@ADDRESS")
    throw ToolError(
      .negative, "the registry has no entry \(name)",
      hint: "`rpc-call --server \(server)\(dht) list-entries` lists the entries")
  }

  private static func ask(
    _ peer: ServerArgument, for name: String, on loop: TransportLoop, _ settings: TransportSettings, _ timeout: UInt64
  ) async -> Result<EntryResult, ToolError> {
    var generator = SystemRandomNumberGenerator()
    let keyPair = KeyPair(using: &generator)
    let client: RPCClient
    do {
      client = try await RPCClient.connect(
        on: loop, to: peer.address, serverKey: peer.key, keyPair: keyPair,
        settings: settings)
    } catch {
      return .failure(ToolError(error))
    }
    defer { client.close() }
    do {
      let reply = try await client.call("get-entry", EntryName(name).encoded(), timeoutMilliseconds: timeout)
      return .success(try EntryResult(decoding: reply))
    } catch let error as RPCError where error.cause?.code == FailureCode.otherSchema {
      return .failure(noRegistry("\(peer.place) serves another database", name))
    } catch {
      return .failure(
        ToolError(
          .temporary, "\(peer.place) does not say which drive \(name) has: \(error)",
          hint: "--peer must name a node of the registry, which `rpc-serve` runs"))
    }
  }
}

extension PeerOptions {
  /// The same options, in which the servers from the settings stand for peers that were not named: they serve the
  /// registry, and may serve its drives.
  func completed(for reference: DriveReference) throws -> PeerOptions {
    guard peers.isEmpty, case .model = reference.target else { return self }
    var options = self
    options.peers = try ServerArgument.list(in: Settings())
    return options
  }
}
