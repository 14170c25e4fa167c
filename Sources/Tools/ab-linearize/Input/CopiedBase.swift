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
  let key: Fixed32
  private var cursors: [Fixed32: CopyCursor] = [:]
  private var found: [Fixed32]
  private var known: Set<Fixed32>
  private(set) var systemKeys = SystemKeys()
  /// The system core that each writer has named last, with the length of the writer's log there.
  private(set) var lastWords: [Fixed32: Checkout] = [:]
  /// Whether the log of a writer lacks a block.
  private(set) var hasGaps = false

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
  ///   - newestSystem: finds the present system core, if the log entry that names it may be missing.
  func writers(
    _ open: (Fixed32) throws -> (any CausalLog)?, members: (Fixed32) throws -> [Fixed32]?,
    newestSystem: () throws -> Fixed32?
  ) throws -> [any CausalLog] {
    var logs: [any CausalLog] = []
    var index = 0
    hasGaps = false
    func addMembers() throws -> Bool {
      let unnamed = try hasGaps ? newestSystem().map { [$0] } ?? [] : []
      // The copy may lack blocks.
      let listed = try (systemKeys.newest.sorted() + unnamed).flatMap { key in
        try unlessAbsent { try members(key) } ?? []
      }
      found += listed.filter { known.insert($0).inserted }
      return index < found.count
    }
    while try index < found.count || addMembers() {
      let key = found[index]
      index += 1
      guard let log = try open(key) else {
        guard key != self.key else {
          throw ToolError(
            .negative,
            "cannot read the base \(KeyIdentifier.encode(key)), because the "
              + "store lacks the log of the writer that created it",
            hint:
              "\(here: "hc-log replicate --whole-base \(KeyIdentifier.encode(key)) --connect KEY@ADDRESS") "
              + "fetches the base's logs from a peer"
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
    guard let stored = log.stored as? Hypercore else { preconditionFailure("a copied base is in a store") }
    if stored.contiguousLength < stored.length { hasGaps = true }
    var cursor = cursors[log.key] ?? CopyCursor()
    defer { cursors[log.key] = cursor }
    try cursor.advance(in: stored) { seq in
      let message: OplogMessage
      do {
        message = try OplogMessage(decoding: log.block(at: seq))
      } catch let error as DecodingError where seq == 0 {
        throw UnreadMessage(
          log: KeyIdentifier.encode(log.key), seq: seq, block: try log.block(at: seq), error,
          isDecrypted: log is DecryptedOplog)
      } catch is DecodingError {
        // The command reports this when it orders the log.
        return false
      } catch LogError.blockNotAvailable {
        return false
      }
      systemKeys.note(message, of: log.key)
      if let system = message.digest?.key, seq >= lastWords[log.key]?.length ?? 0 {
        lastWords[log.key] = Checkout(key: system, length: seq + 1)
      }
      for head in message.heads where known.insert(head.key).inserted { found.append(head.key) }
      return true
    }
  }
}
