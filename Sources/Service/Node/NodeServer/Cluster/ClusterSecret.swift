import ByteCoding
import HypercoreCrypto
import Synchronization

/// The file of `--cluster-secret`, which may change while a node runs. Thread-safe.
///
/// While the file is missing or invalid there are no keys. The last ones must not go on working: an operator who deletes
/// the file wants the old secret to end.
package final class ClusterSecret: Sendable {
  struct Keys: Equatable, Sendable {
    let callerSeed: Fixed32
    let reply: Fixed32
    let callerKey: Fixed32

    init(_ secret: [UInt8]) {
      func derive(_ index: UInt8) -> Fixed32 { Blake2b.hash(secret, key: namespace("hypertools/cluster", index).bytes) }
      (callerSeed, reply, callerKey) = (derive(0), derive(1), KeyPair(seed: derive(0)).publicKey)
    }
  }

  package struct Problem: Error, Equatable {
    let text: String

    package init(_ text: String) { self.text = text }
  }

  let path: String
  private let read: @Sendable () -> Result<[UInt8], Problem>
  private let state: Mutex<Result<Keys, Problem>>

  package init(path: String, read: @escaping @Sendable () -> Result<[UInt8], Problem>) {
    (self.path, self.read) = (path, read)
    state = Mutex(read().map { Keys($0) })
  }

  /// The keys as last read.
  var keys: Keys? { state.withLock { try? $0.get() } }

  @discardableResult
  func reload() -> Result<Keys, Problem> {
    state.withLock {
      $0 = read().map { Keys($0) }
      return $0
    }
  }
}
