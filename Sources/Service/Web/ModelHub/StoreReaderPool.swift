import Basics
import ByteCoding
import Corestore
import HTTP
import HubProtocol
import Hypercore
import HypercoreCrypto
import Models
import Pipelines
import Registry
import RegistryClient
import RegistryNode
import Synchronization
import Transport
import Upstream

/// Lets the threads of requests read the store, a few at a time.
final class StoreReaderPool: @unchecked Sendable {
  private static let readerCount = 4
  /// How many file listings are cached. Clients request each file of a version separately.
  private static let listingCount = 4
  private static let timeoutMilliseconds = TimeScale.scaled(UInt64(60_000))

  let settings: Hub.Settings
  /// The idle readers. A nil slot is opened when it is first needed.
  private let readers = Monitor([StoreMember?](repeating: nil, count: readerCount))
  /// The names, in lower case, of the models that requests are making.
  private let newNames = Monitor(Set<String>())
  private let listings = Mutex([Listing]())
  private let clients = StoreClients(timeoutMilliseconds: timeoutMilliseconds)
  /// The key pair for calls to the node on behalf of clients without a token.
  private let anonymousKeyPair = KeyPair.random()
  /// The signed length at which a wait for signatures last failed. Reads at this length do not wait again.
  private let stuckLength = Mutex(UInt64?.none)

  init(_ settings: Hub.Settings) { self.settings = settings }

  /// Runs `body` under a lock on the name, ignoring case, so that only one request at a time creates that model.
  func reserving(_ name: String, _ body: () throws -> Void) rethrows {
    let name = name.lowercased()
    newNames.change(when: { !$0.contains(name) }) { _ = $0.insert(name) }
    defer { newNames.change { _ = $0.remove(name) } }
    try body()
  }

  /// Runs `body` with a reader from the pool. There are few readers, so `body` must wait for nothing but the disk.
  func borrow<R>(_ body: (StoreMember) throws -> R) throws -> R {
    var member = readers.change(when: { !$0.isEmpty }) { $0.removeLast() }
    defer { readers.change { $0.append(member) } }
    let reader = try member ?? StoreMember(directory: settings.directory)
    member = reader
    return try body(reader)
  }

  /// Reads the signed view, after waiting for the node's pending changes to a model to be signed. It also waits for
  /// missing blocks instead of failing, because clients silently fall back to their cache after an error.
  ///
  /// - Parameters:
  ///   - name: the model to read; nil for all models.
  ///   - revision: the requested revision. If it or the model is not found, the node catches up and `body` runs again.
  func read<R>(_ name: String?, _ revision: String = "", _ body: (SignedRegistry) throws -> R) throws -> R {
    do { return try readWithoutCatchingUp(name, revision, body) } catch let error as HubError
      where error.isAboutAbsentModel
    {
      guard try SignedRegistry.catchUp(for: revision, at: client) else { throw error }
      return try readWithoutCatchingUp(name, revision, body)
    }
  }

  /// Reads the signed view without waiting for signatures or a majority.
  func now<R>(_ body: (SignedRegistry) throws -> R) throws -> R {
    try StoreMember.awaitingBlocks(in: settings.directory, for: TimeScale.scaled(UInt64(5_000))) { _ in
      try borrow { try body(SignedRegistry($0, waitingWith: nil)) }
    }
  }

  func catchUp(for request: HubRequest) throws {
    let client = try client()
    let access = try borrow { RegistryAccess(.store($0, client: { client })) }
    try access.catchUp { try request.transfer.checkWaiting() }
  }

  func client() throws -> NodeClient { try borrow { try clients.way(to: $0)() } }

  private func readWithoutCatchingUp<R>(
    _ name: String?, _ revision: String, _ body: (SignedRegistry) throws -> R
  ) throws -> R {
    try StoreMember.awaitingBlocks(in: settings.directory, for: TimeScale.scaled(UInt64(5_000))) { _ in
      let result: R? = try borrow { member in
        let registry = try SignedRegistry(member, waitingWith: nil)
        guard registry.isBehind, registry.length != stuckLength.withLock({ $0 }),
          try registry.length == 0 || name.map({ try registry.awaitsChange(of: $0, revision, at: member) }) ?? true,
          member.isRunning
        else { return try body(registry) }
        return nil
      }
      if let result { return result }
      let isStuck = try SignedRegistry.awaitSignatures(at: client) { try borrow(SignedRegistry.lengths).lengths }
      return try borrow { member in
        let registry = try SignedRegistry(member, waitingWith: nil)
        if isStuck { stuckLength.withLock { $0 = registry.length } }
        return try body(registry)
      }
    }
  }

  func listing(_ name: String, _ revision: String) throws -> Listing {
    try read(name, revision) { try listing(name, $0.resolve(name, revision), $0) }
  }

  func listing(_ name: String, _ id: VersionID, _ registry: SignedRegistry) throws -> Listing {
    if let known = listings.withLock({ $0.first { $0.id == id } }) { return known }
    let listing = Listing(id, try registry.version(name, id))
    listings.withLock { $0 = $0.suffix(Self.listingCount - 1) + [listing] }
    return listing
  }

  /// A reader outside the pool, and a client of the node with the caller's permissions, for requests that write.
  func access(for caller: PermissionTable.Bearer?) throws -> RegistryAccess {
    try access(as: caller?.keyPair ?? anonymousKeyPair)
  }

  /// Carries out an operation with the caller's permissions, and waits until the operation is signed.
  ///
  /// - Parameter decide: gives the operation for a state. It is asked again when another change has come first.
  func change(_ text: String, for request: HubRequest, _ decide: (SignedRegistry) throws -> ModelOperation) throws {
    let access = try access(for: request.caller)
    try access.retrying { registry -> Void? in
      let operation = try decide(registry)
      try request.transfer.checkWaiting()
      return try access.carryOut(operation, text) ? () : nil
    }
  }

  /// A reader outside the pool, and a client of the node with the node's own permissions.
  func ownAccess() throws -> RegistryAccess { try access(as: nil) }

  private func access(as keyPair: KeyPair?) throws -> RegistryAccess {
    let member = try StoreMember(directory: settings.directory)
    return RegistryAccess(.store(member, client: clients.way(to: member, as: keyPair)))
  }

  /// A read-through client with a new connection. A node grants one lease per connection, so downloads cannot share
  /// one.
  func readThroughClient(of drive: Fixed32) -> ReadThroughClient {
    ReadThroughClient(
      drive, nodes: [{ [self] in try borrow { try $0.client(timeoutMilliseconds: Self.timeoutMilliseconds) } }])
  }

  /// Maps an error of the store, a node or the upstream to an HTTP error. Internal errors are logged for the operator.
  func problem(_ error: any Error) -> HubError {
    if let failure = error as? UpstreamFailure, let hub = settings.upstream?.hub.address {
      return switch failure {
      case .unsupported(let text): HubError(501, text)
      case .noModel: HubError(404, failure.text(of: hub), code: "RepoNotFound")
      case .noRevision: .noRevision(failure.text(of: hub))
      case .gated: HubError(403, failure.text(of: hub), code: "GatedRepo")
      case .limited(let seconds): .limit(failure.text(of: hub), seconds: seconds)
      case .unavailable, .misconfigured, .wrong: HubError(503, failure.text(of: hub))
      }
    }
    let problem = error as? HubError ?? settings.explain(error)
    if problem.status == 500, !(error is HTTPTransfer.Gone) { settings.warn(problem.text) }
    return problem
  }

  func openToWrite() throws -> Corestore {
    try Corestore(directory: settings.directory, options: StoreOptions(create: false))
  }
}

extension HubError {
  static let stillFetching = HubError(503, "the node is still downloading the registry from its peers; try again later")

  static func inTrash(_ address: TrashAddress, code: String?) -> HubError {
    let text = "\(address.text) is in the trash; \(address.remedy)"
    return HubError(404, text, code: code).warning(text + "; you can also use the Trash page of the web UI")
  }
}

extension SignedRegistry {
  /// Whether the node has an unsigned change to the ref `revision`; if that is empty or `HEAD`, to any ref of the
  /// model.
  fileprivate func awaitsChange(of name: String, _ revision: String, at member: StoreMember) throws -> Bool {
    func refs(_ notes: VersionTable) throws -> [VersionTable.Ref?] {
      try revision.isEmpty || revision == Self.head ? notes.refs(of: name) : [notes.ref(name, revision)]
    }
    return try refs(notes) != member.current { try refs(VersionTable($0.records.bee)) }
  }

  /// What git calls the default branch.
  static let head = "HEAD"

  /// Whether a model exists for hub clients. It does not while its first version is unfinished.
  func isPublished(_ name: String) throws -> Bool {
    try entries.get(name) != nil || notes.standings(of: name).contains(where: \.standing.isFinished)
  }

  func require(_ name: String) throws {
    guard try !isPublished(name) else { return }
    guard length > 0 || !isBehind else { throw HubError.stillFetching }
    throw HubError.noModel(name)
  }

  /// The version that a branch, a tag or an id names. Unfinished versions are not found, since they may lack replicas.
  func resolve(_ name: String, _ revision: String) throws -> VersionID {
    if let id = try ref(name, revision) { return id }
    try require(name)
    if revision == Self.head { return try resolve(name, ModelOperation.main) }
    if let id = try? presentID(of: name, revision), try notes.standing(name, id)?.isFinished == true { return id }
    if let address = findInTrash(name, revision) { throw HubError.inTrash(address, code: "RevisionNotFound") }
    guard try notes.refs(of: name).isEmpty else {
      throw HubError.noRevision("\(name) has no branch, tag or version \(revision)")
    }
    let text = "\(name) has no versions; \(Self.pinning(name))"
    throw HubError.noRevision(text).warning(text)
  }

  /// The finished versions of a model, with that of `main` first.
  func finished(_ name: String) throws -> [VersionID] {
    let main = try notes.ref(name, ModelOperation.main)?.id
    return try [main].compactMap(\.self)
      + notes.standings(of: name).filter { $0.standing.isFinished && $0.id != main }.map(\.id)
  }
}
