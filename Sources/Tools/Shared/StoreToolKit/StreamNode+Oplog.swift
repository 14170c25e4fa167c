public import Autobase
public import ByteCoding
public import RecordStream

extension StreamNode {
  /// Decodes an oplog block.
  ///
  /// - Throws: `DecodingError` when the block is not an oplog message.
  public init(core: Fixed32, seq: UInt64, fork: UInt64, block: [UInt8]) throws(DecodingError) {
    self.init(
      core: core, seq: seq, fork: fork, block: block, message: try OplogMessage(decoding: block))
  }

  /// Creates the record of an oplog block that is already decoded.
  public init(core: Fixed32, seq: UInt64, fork: UInt64, block: [UInt8], message: OplogMessage) {
    self.init(
      core: core, seq: seq, fork: fork, block: block,
      heads: message.heads.map { Checkout(key: $0.key, length: $0.length) }, batch: message.batch, value: message.value,
      optimistic: message.optimistic ?? false)
  }
}
