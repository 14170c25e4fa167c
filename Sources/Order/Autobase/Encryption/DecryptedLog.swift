import Hyperbee
public import Hypercore

/// A log that decrypts its blocks as they are read.
public final class DecryptedLog: ReadableLog {
  private let log: any ReadableLog
  private let cipher: (any BlockEncryption)?

  /// - Parameter cipher: the encryption of the blocks; nil if they are not encrypted.
  public init(_ log: any ReadableLog, _ cipher: (any BlockEncryption)?) {
    self.log = log
    self.cipher = cipher
  }

  public var length: UInt64 { log.length }
  public var fork: UInt64 { log.fork }
  public var epoch: UInt64 { log.epoch }

  public func block(at index: UInt64) throws -> [UInt8] {
    let stored = try log.block(at: index)
    return try cipher?.decrypt(stored, at: index) ?? stored
  }

  public func snapshot() throws -> any ReadableLog { DecryptedLog(try log.snapshot(), cipher) }
  public func reading<R>(_ body: () throws -> R) throws -> R { try log.reading(body) }
}

extension DecryptedLog: GappedLog {
  package func firstCandidate(in range: Range<UInt64>) throws -> UInt64? { try log.skippingGap(in: range) }
}
