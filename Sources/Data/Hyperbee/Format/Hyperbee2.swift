import ByteCoding

/// Recognizes the blocks of hyperbee2, the tree below Autobee and newer databases, so that errors can name it.
///
/// ```
/// uint type (0 or 1) ‖ uint checkpoint ‖ uint blocks before it in its batch ‖ uint blocks after it ‖ uint flags
///   ‖ [flag 1: uint core ‖ uint sequence, the previous root] ‖ …
/// ```
///
/// It has no header. It can also go on in the log of a bee, whose blocks all begin with the byte 10.
package enum Hyperbee2 {
  /// The reason of ``BeeError/invalidBlock(sequence:reason:)`` for such a block.
  package static let reason = "it was written by hyperbee2, whose format is not supported"

  /// Whether a block has the form of one that hyperbee2 writes at this place of a log.
  package static func wrote(_ block: [UInt8], at sequence: UInt64) -> Bool {
    var reader = Reader(block.span.bytes)
    do {
      let type = try reader.uint()
      let checkpoint = try reader.uint()
      let before = try reader.uint()
      let after = try reader.uint()
      let flags = try reader.uint()
      // Each block has nodes, keys or values. The checkpoint is a length that the log has had by the end of the batch.
      let content: UInt64 = type == 0 ? 0b110 : 0b1_1100
      guard type <= 1, before <= sequence, checkpoint <= sequence + after + 1, flags & content != 0 else {
        return false
      }
      // Only the last block of a batch names the previous root, and the first list is not empty.
      return try flags & 1 == 0 ? reader.count() > 0 : after == 0 && reader.remaining > 2
    } catch {
      return false
    }
  }

  /// The error for a block that is not one of a bee.
  static func refusal(of block: [UInt8], at sequence: UInt64, otherwise flaw: String) -> BeeError {
    .invalidBlock(sequence: sequence, reason: wrote(block, at: sequence) ? reason : flaw)
  }
}
