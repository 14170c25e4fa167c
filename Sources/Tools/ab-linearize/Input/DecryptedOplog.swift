import Autobase
import AutobaseClassic
import ByteCoding
import Hyperbee
import Hypercore
import HypercoreCrypto
import ToolKit

/// The log of a writer of an encrypted base; blocks are decrypted when they are read.
final class DecryptedOplog: ObservableLog, GappedLog {
  fileprivate let storedLog: any CausalLog
  private let log: DecryptedLog

  init(_ stored: any CausalLog, _ cipher: (any BlockEncryption)?) {
    storedLog = stored
    log = DecryptedLog(stored, cipher)
  }

  var key: Fixed32 { storedLog.key }
  var length: UInt64 { storedLog.length }
  var fork: UInt64 { storedLog.fork }
  var epoch: UInt64 { storedLog.epoch }
  func block(at index: UInt64) throws -> [UInt8] { try log.block(at: index) }
  func firstCandidate(in range: Range<UInt64>) throws -> UInt64? { try storedLog.skippingGap(in: range) }
  func snapshot() throws -> any ReadableLog { try log.snapshot() }
  func reading<R>(_ body: () throws -> R) throws -> R { try log.reading(body) }

  func observe(_ body: @escaping () -> Void) throws -> AnyObject {
    try (storedLog as? any ObservableLog)?.observe(body) ?? storedLog
  }
}

extension CausalLog {
  var stored: any CausalLog { (self as? DecryptedOplog)?.storedLog ?? self }
}

/// The encryption of the writers' logs that a command reads.
struct OplogEncryption {
  let base: BaseEncryption
  /// Whether the key of the base is known. Some writers' encryption keys are derived from it.
  var hasBaseKey = true

  init(_ base: BaseEncryption) { self.base = base }

  /// The encryption given with `--encryption-key`; nil without it.
  init?(_ options: BaseOptions) throws {
    guard let key = try options.encryption.key() else { return nil }
    base = BaseEncryption(encryptionKey: key, baseKey: options.base?.key ?? Fixed32())
    hasBaseKey = options.base != nil
  }

  /// The encryption of a base whose key the store remembers; nil for an unencrypted base.
  init?(_ autobase: Autobase) {
    guard let base = autobase.blockEncryption else { return nil }
    self.base = base
  }

  func cipher(_ key: Fixed32, _ manifest: Manifest?) throws -> (any BlockEncryption)? {
    guard hasBaseKey || (manifest?.version ?? 1) < 2 else {
      throw ToolError(
        .usage,
        "cannot decrypt the log \(KeyIdentifier.encode(key)) with only the "
          + "encryption key: the public key of its base is also required",
        hint: "pass the base key with --base KEY")
    }
    return base.oplog(key, manifest)
  }
}
