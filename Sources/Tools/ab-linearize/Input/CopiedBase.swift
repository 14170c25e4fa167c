import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore
import HypercoreCrypto
import StoreToolKit
import ToolKit

/// Finds the writers of a base whose logs were copied into a store. No node keeps the base there, so nothing lists its
/// writers. Starting with the bootstrap writer, whose log has the key of the base, the search follows the references to
/// other writers.
final class CopiedBase {
  private let key: Fixed32
  private var seen: [Fixed32: UInt64] = [:]
  private var found: [Fixed32]
  private var known: Set<Fixed32>

  init(_ key: Fixed32) {
    self.key = key
    found = [key]
    known = [key]
  }

  /// All writers found whose logs are stored, the bootstrap writer first.
  ///
  /// - Parameter open: returns the log of a writer; nil when it is not stored.
  func writers(_ open: (Fixed32) throws -> (any CausalLog)?) throws -> [any CausalLog] {
    var logs: [any CausalLog] = []
    var index = 0
    while index < found.count {
      let key = found[index]
      index += 1
      guard let log = try open(key) else {
        guard key != self.key else {
          throw ToolError(
            .negative, "the log of the base \(KeyIdentifier.encode(key)) is not stored here",
            hint: "`hc-log replicate \(KeyIdentifier.encode(key)) --connect KEY@ADDRESS` fetches it from a peer")
        }
        continue
      }
      logs.append(log)
      try follow(log)
    }
    return logs
  }

  private func follow(_ log: any CausalLog) throws {
    for seq in min(seen[log.key] ?? 0, log.length)..<log.length {
      let message: OplogMessage
      do {
        message = try OplogMessage(decoding: log.block(at: seq))
      } catch let error as DecodingError where seq == 0 {
        throw UnreadMessage(
          log: KeyIdentifier.encode(log.key), seq: seq, error, isDecrypted: log is DecryptedOplog)
      } catch is DecodingError {
        // The command reports this when it orders the log.
        break
      } catch LogError.blockNotAvailable {
        break
      }
      seen[log.key] = seq + 1
      for head in message.heads where known.insert(head.key).inserted { found.append(head.key) }
    }
  }
}
