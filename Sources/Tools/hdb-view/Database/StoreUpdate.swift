import Autobase
import Corestore
import Hypercore
import Models
import Registry
import RegistryClient
import RegistryNode
import ToolKit
import Transport

/// The consistency `current` for a node's own store: brings the store up to date if that is possible, and says so if not.
struct StoreUpdate {
  /// A node stops waiting for a majority after about a second, since its callers get another status then. This tool has the
  /// status 0 either way, so it outlasts a link that only stalls.
  private static let patienceMilliseconds = 4_500 + Patience.confirmation

  private let member: StoreMember
  private let limitMilliseconds: UInt64

  init(_ member: StoreMember, timeoutMilliseconds: UInt64) {
    (self.member, limitMilliseconds) = (member, min(timeoutMilliseconds, Self.patienceMilliseconds))
  }

  /// - Returns: whether to read the signed state, which is then current and has all writes that the store had before.
  func perform() throws -> Bool {
    guard member.isRunning else {
      warn("its node is not running")
      return false
    }
    // A node that catches up may lack the blocks that tell the length.
    let lengthBefore = (try? SignedRegistry.lengths(at: member).lengths.all) ?? 0
    if let obstacle = confirm() {
      warn(obstacle)
      return false
    }
    try awaitBlocks()
    // Where the majority depends on JavaScript nodes, the node does not wait for signatures.
    return try SignedRegistry.lengths(at: member).lengths.signed >= lengthBefore
  }

  private func warn(_ reason: String) {
    // Nothing is signed without the only indexer.
    if !member.node.isOnlyIndexer { Messages.warning("this store may lack recent writes, because \(reason)") }
  }

  /// Returns why the store may be behind, or nil if a majority has confirmed its state.
  private func confirm() -> String? {
    guard let client = try? member.client(timeoutMilliseconds: limitMilliseconds) else {
      return "its node cannot be asked"
    }
    defer { client.connections.close() }
    let end = TransportLoop.now + limitMilliseconds
    while true {
      let start = TransportLoop.now
      guard let isConfirmed = try? client.confirmState(awaitsWrites: true) else {
        return "its node has not confirmed its state"
      }
      if isConfirmed { return nil }
      // A node that knows that it has no majority answers without waiting.
      let now = TransportLoop.now
      if now - start < Patience.confirmation / 2 || now + Patience.confirmation > end {
        return "no majority of the indexers has confirmed its state"
      }
    }
  }

  /// Waits while the node fetches the blocks of the view that a fast-forward has skipped. If they stop coming, the read goes
  /// on, since it may need none of them.
  private func awaitBlocks() throws {
    let (key, lengths) = try SignedRegistry.lengths(at: member)
    guard lengths.signed > 0 else { return }
    let store = member.node.store
    var (reached, end) = (UInt64?.none, UInt64(0))
    var watcher: StoreWatcher?
    while case let length = try store.read({ try store.get(key: key, isReadOnly: true).wholeLength }),
      length < lengths.signed
    {
      let now = TransportLoop.now
      if length != reached { (reached, end) = (length, now + limitMilliseconds) }
      guard now < end else { return }
      // The first time, the commit may have come before the watcher.
      _ = watcher?.wait(timeoutMilliseconds: Int(end - now))
      watcher = watcher ?? StoreWatcher(directory: member.directory)
    }
  }
}
