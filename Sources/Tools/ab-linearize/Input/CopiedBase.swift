import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore
import HypercoreCrypto
import StoreToolKit
import ToolKit

/// Finds the writers of a base whose logs were copied into a store. No node keeps the base there, so nothing lists its
/// writers. Starting with the bootstrap writer, whose log has the key of the base, the search follows the references to
/// other writers. The system core, if it was copied too, adds members to which nobody has referred yet.
final class CopiedBase {
  private let key: Fixed32
  private var seen: [Fixed32: UInt64] = [:]
  private var found: [Fixed32]
  private var known: Set<Fixed32>
  private var systemKeys = SystemKeys()

  init(_ key: Fixed32) {
    self.key = key
    found = [key]
    known = [key]
  }

  /// All writers found whose logs are stored, the bootstrap writer first.
  ///
  /// - Parameters:
  ///   - open: returns the log of a writer; nil when it is not stored.
  ///   - members: returns the writers that a system core lists.
  func writers(
    _ open: (Fixed32) throws -> (any CausalLog)?, members: (Fixed32) throws -> [Fixed32]?
  ) throws -> [any CausalLog] {
    var logs: [any CausalLog] = []
    var index = 0
    func addMembers() -> Bool {
      // The copy may lack blocks.
      let listed = systemKeys.newest.sorted().flatMap { (try? members($0)) ?? [] }
      found += listed.filter { known.insert($0).inserted }
      return index < found.count
    }
    while index < found.count || addMembers() {
      let key = found[index]
      index += 1
      guard let log = try open(key) else {
        guard key != self.key else {
          throw ToolError(
            .negative, "the log of the base \(KeyIdentifier.encode(key)) is not stored here",
            hint:
              "`hc-log replicate --whole-base \(KeyIdentifier.encode(key)) --connect KEY@ADDRESS` fetches it from a peer"
          )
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
      systemKeys.note(message, of: log.key)
      for head in message.heads where known.insert(head.key).inserted { found.append(head.key) }
    }
  }
}
