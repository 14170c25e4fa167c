import Basics
import ByteCoding
import Corestore
import HubProtocol
import Hypercore
import HypercoreCrypto
import Models
import Pipelines
import Registry
import RegistryNode
import Synchronization
import Transport

/// Lets the threads of requests read the store, a few at a time.
final class Shelf: @unchecked Sendable {
  private static let readerCount = 4
  /// Clients ask for each file of a version by itself.
  private static let listingCount = 4
  private static let timeoutMilliseconds = TimeScale.scaled(UInt64(60_000))

  let settings: Hub.Settings
  /// A reader is opened when it is first needed.
  private let readers = Monitor([StoreMember?](repeating: nil, count: readerCount))
  private let listings = Mutex([Listing]())
  private let clients = StoreClients(timeoutMilliseconds: timeoutMilliseconds)
  /// For callers without a token.
  private let stranger = KeyPair.random()
  /// The signed length at which waiting for more was in vain.
  private let stuckLength = Mutex(UInt64?.none)

  init(_ settings: Hub.Settings) { self.settings = settings }

  /// `body` must wait for nothing but the disk.
  func borrow<R>(_ body: (StoreMember) throws -> R) throws -> R {
    var member = readers.change(when: { !$0.isEmpty }) { $0.removeLast() }
    defer { readers.change { $0.append(member) } }
    let reader = try member ?? StoreMember(directory: settings.directory)
    member = reader
    return try body(reader)
  }

  /// Reads the signed view, once that has what the node had when the request came. Clients hide a refusal behind what they
  /// have cached, so this rather waits for blocks that are on their way.
  ///
  /// - Parameter revision: the one that the client names. Where there is no such model or revision, the node catches up first.
  func read<R>(naming revision: String = "", _ body: (SignedRegistry) throws -> R) throws -> R {
    do { return try readAsItIs(body) } catch let error as HubError where error.isAboutAbsentModel {
      guard try SignedRegistry.catchUp(for: revision, at: { try borrow { try clients.way(to: $0)() } }) else {
        throw error
      }
      return try readAsItIs(body)
    }
  }

  private func readAsItIs<R>(_ body: (SignedRegistry) throws -> R) throws -> R {
    let end = TransportLoop.now + TimeScale.scaled(UInt64(5_000))
    var watcher: StoreWatcher?
    while true {
      do {
        return try borrow { member in
          var registry = try SignedRegistry(member, waitingWith: nil)
          if registry.isBehind, registry.length != stuckLength.withLock({ $0 }) {
            registry = try SignedRegistry(member, waitingWith: clients.way(to: member))
            if registry.isBehind { stuckLength.withLock { [length = registry.length] in $0 = length } }
          }
          return try body(registry)
        }
      } catch LogError.blockNotAvailable where TransportLoop.now < end {
        // The first time, the commit may have come before the watcher.
        _ = watcher?.wait(timeoutMilliseconds: Int(end - min(end, TransportLoop.now)))
        watcher = watcher ?? StoreWatcher(directory: settings.directory)
      }
    }
  }

  func listing(_ name: String, _ revision: String) throws -> Listing {
    try read(naming: revision) { try listing(name, $0.resolve(name, revision), $0) }
  }

  func listing(_ name: String, _ id: VersionID, _ registry: SignedRegistry) throws -> Listing {
    if let known = listings.withLock({ $0.first { $0.id == id } }) { return known }
    let listing = Listing(id, try registry.version(name, id))
    listings.withLock { $0 = $0.suffix(Self.listingCount - 1) + [listing] }
    return listing
  }

  /// A reader of its own and the way to the node, for a request that changes something.
  func access(for caller: Permits.Bearer?) throws -> RegistryAccess {
    let member = try StoreMember(directory: settings.directory)
    return RegistryAccess(.store(member, client: clients.way(to: member, as: caller?.keyPair ?? stranger)))
  }

  /// A node gives one loan to each connection, so each download needs its own.
  func lender(of drive: Fixed32) -> Lender {
    Lender(drive, nodes: [{ [self] in try borrow { try $0.client(timeoutMilliseconds: Self.timeoutMilliseconds) } }])
  }

  func openToWrite() throws -> Corestore {
    try Corestore(directory: settings.directory, options: StoreOptions(create: false))
  }
}

extension SignedRegistry {
  func require(_ name: String) throws {
    guard try !has(name) else { return }
    guard length > 0 || !isBehind else { throw HubError(503, "the node is still fetching the registry") }
    throw HubError.noModel(name)
  }

  /// The version that a branch, a tag or an id names. One that no branch or tag has ever named may not have its copies.
  func resolve(_ name: String, _ revision: String) throws -> VersionID {
    if let ref = try notes.ref(name, revision) { return ref.id }
    try require(name)
    if let id = try? id(of: name, revision), try notes.standing(name, id)?.isFinished == true { return id }
    guard try notes.refs(of: name).isEmpty else {
      throw HubError.noRevision("\(name) has no branch, tag or version \(revision)")
    }
    throw HubError.noRevision("\(name) has no versions; \(Self.pinning(name))")
  }

  /// The finished versions of a model, with that of `main` first.
  func finished(_ name: String) throws -> [VersionID] {
    let main = try notes.ref(name, ModelOperation.main)?.id
    return try [main].compactMap(\.self)
      + notes.standings(of: name).filter { $0.standing.isFinished && $0.id != main }.map(\.id)
  }
}
