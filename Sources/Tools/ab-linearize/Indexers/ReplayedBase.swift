import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore
import HypercoreCrypto

/// A base that is built again in memory from its oplogs, with an application that may be the right one. It is the right
/// one if the resulting system core is one that the writers name, since its key depends on all applied operations.
struct ReplayedBase {
  private static let stepNodeCount = 256

  let base: Autobase
  private(set) var systemKeys: Set<Fixed32> = []

  /// - Parameters:
  ///   - logs: the oplogs of all writers.
  ///   - bootstrap: the key of the base.
  ///   - application: the application to try.
  init(_ logs: OpenLogs, bootstrap: Fixed32, _ application: any Application) throws {
    let encryption = logs.encryption?.base
    // This base never writes, so any key pair will do.
    let storage = MemoryBaseStorage(local: KeyPair(seed: Fixed32()))
    for log in logs.inputs {
      let copy = storage.writerLog(log.key)
      copy.manifest = logs.manifest(log.key)
      let cipher = encryption?.oplog(log.key, copy.manifest)
      copy.append(
        replicated: try (0..<log.length).map { seq in
          let block = try log.block(at: seq)
          return try cipher?.encrypt(block, at: seq, fork: 0) ?? block
        })
    }
    var options = Autobase.Options()
    options.isStepwise = true
    options.fastForwards = false
    options.nodesPerRound = Self.stepNodeCount
    base = try Autobase(
      storage, application, key: bootstrap, encryptionKey: encryption?.encryptionKey, isReadOnly: true, options: options
    )
  }

  /// Applies nodes until there are none left.
  ///
  /// - Parameter isEnough: called after each step; true ends the run.
  mutating func run(until isEnough: (Autobase) throws -> Bool = { _ in false }) throws {
    repeat {
      try base.advance()
      systemKeys.insert(base.systemKey)
    } while try base.isHalfway && !isEnough(base)
  }
}
