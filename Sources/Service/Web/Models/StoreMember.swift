import Autobase
package import Corestore
import Hyperbee
import Hypercore
package import HypercoreCrypto
package import Hyperdrive
package import Registry
package import RegistryClient
package import RegistryNode
import Transport

/// Read-only access to a node through its store, whether or not the node is running.
package struct StoreMember {
  package let node: RegistryNode
  package let directory: String

  package init(directory: String) throws {
    try self.init(
      Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true)), directory: directory)
  }

  /// - Parameter store: opened only to read.
  package init(_ store: Corestore, directory: String) throws {
    (node, self.directory) = (try Self.explainingGaps(in: directory) { try RegistryNode(store) }, directory)
  }

  /// Reads the newest state, signed or not. The running node deletes what is unsigned as it goes on, so `body` must not
  /// keep any of that.
  package func current<R>(_ body: (RegistryNode) throws -> R) throws -> R {
    try Self.explainingGaps(in: directory) {
      try node.store.read {
        try node.base.reload()
        return try body(node)
      }
    }
  }

  /// Tells a missing block of the registry, which the node fetches, from one of a drive.
  static func explainingGaps<R>(in directory: String, _ read: () throws -> R) throws -> R {
    do { return try read() } catch LogError.blockNotAvailable(let index, _) where DamagedBlock.last?.index != index {
      throw ModelFailure.missingBlock(index, isNodeRunning: NodeLock.holder(directory: directory) != nil)
    }
  }

  /// Repeats a read after each commit while it lacks blocks, which the running node fetches after a fast-forward.
  ///
  /// - Parameter read: is told whether there is time for another attempt.
  package static func awaitingBlocks<R>(
    in directory: String, for milliseconds: UInt64, _ read: (_ mayWait: Bool) throws -> R
  ) throws -> R {
    let end = TransportLoop.now + milliseconds
    var watcher: StoreWatcher?
    while true {
      let mayWait = TransportLoop.now < end
      do { return try read(mayWait) } catch LogError.blockNotAvailable where mayWait {
      } catch ModelFailure.missingBlock where mayWait {}
      // The first time, the commit may have come before the watcher.
      _ = watcher?.wait(timeoutMilliseconds: Int(end - min(end, TransportLoop.now)))
      watcher = watcher ?? StoreWatcher(directory: directory)
    }
  }

  package var isRunning: Bool { NodeLock.holder(directory: directory) != nil }

  package func live() -> LiveStatus? { LiveStatus.ask(directory: directory, timeoutMilliseconds: 2_000).status }

  /// A client of the running node, with a connection of its own.
  ///
  /// - Parameter keyPair: that of a caller whose rights count; by default those of the store.
  package func client(timeoutMilliseconds: UInt64, as keyPair: KeyPair? = nil) throws -> NodeClient {
    let socket = try StoreSocket(.tools, of: node.store, directory: directory)
    let server = PeerAddress(publicKey: try RegistryNode.serverKey(in: node.store), address: .unix(path: socket.path))
    let connections = try ConnectionPool(
      as: keyPair ?? socket.keyPair, timeoutMilliseconds: timeoutMilliseconds)
    return NodeClient([server], over: connections, socket: socket)
  }
}

extension Drive {
  /// Whether the store has the list of files that a version pins.
  package func hasList(at pin: ModelVersion.Pin) throws -> Bool {
    do {
      guard try log.has(0), try pin.isComparable(with: log) else { return false }
      _ = try checkout(pin.length).files().collect()
      return true
    } catch LogError.blockNotAvailable { return false }
  }

  /// Whether the store has all files: of the state that a version pins, or else of the newest that it knows.
  package func isWhole(at pin: ModelVersion.Pin?) throws -> Bool {
    guard try pin.map(hasList) ?? (log.length > 0 && log.contiguousLength == log.length) else { return false }
    // An encrypted list tells nothing.
    do {
      return try checkout(pin?.length ?? version).files().collect().allSatisfy { try $0.content?.isStored() != false }
    } catch is BeeError { return true }
  }
}
