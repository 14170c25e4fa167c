import Autobase
public import ByteCoding
public import ToolKit

/// A block of a writer's log that is not an Autobase message, or not one that this program can read.
public struct UnreadMessage: ToolErrorConvertible {
  public var log: String
  public var seq: UInt64
  public var error: DecodingError
  public var isDecrypted: Bool
  /// Whether the block is readable text, which an encrypted block never is.
  private var isText = false

  public init(log: String, seq: UInt64, _ error: DecodingError, isDecrypted: Bool = false) {
    self.log = log
    self.seq = seq
    self.error = error
    self.isDecrypted = isDecrypted
  }

  /// The same for a caller that has the block, whose content tells more about the cause.
  package init(log: String, seq: UInt64, block: [UInt8], _ error: DecodingError, isDecrypted: Bool = false) {
    self.init(log: log, seq: seq, error, isDecrypted: isDecrypted)
    isText = Terminal.isText(block)
  }

  public var toolError: ToolError {
    let block = "block \(seq) of \(log)"
    if isDecrypted {
      return ToolError(
        .incompatible, "\(block) is not an Autobase message after decryption with this key",
        hint: "the encryption key belongs to another base, or this base is not encrypted")
    }
    if isText {
      return ToolError(
        .incompatible, "\(block) is plain text, not an Autobase message",
        hint: "only the logs of a base's writers contain Autobase messages; to merge "
          + "logs of your own, write them with ab-linearize append")
    }
    switch OplogMessage.unknownVersion(error) {
    case .some(let version) where seq > 0 || version <= Self.highestLikelyVersion:
      // The first block of an encrypted log may begin with such a number by chance.
      let encrypted =
        seq > 0 ? "" : "; if the base is encrypted, \(here: "ab-linearize order --encryption-key FILE") reads it"
      return ToolError(
        .incompatible,
        "\(block) is an Autobase message of format version \(version), but this version of "
          + "hypertools reads only versions up to \(OplogMessage.currentVersion)",
        hint: "a newer version of hypertools may read it" + encrypted)
    case .some:
      return ToolError(
        .incompatible, "\(block) is not an Autobase message: the base seems to be encrypted",
        hint: "pass --encryption-key FILE to `ab-linearize`, where FILE contains the base's encryption key")
    case nil:
      return ToolError(
        .incompatible, "\(block) is not an Autobase message: \(error)",
        hint: "only the logs of a base's writers contain Autobase messages; if the base is "
          + "encrypted, use \(here: "ab-linearize order --encryption-key FILE")")
    }
  }

  /// Versions grow by one at a time, while an encrypted block begins with a random byte: a higher version is more
  /// likely an encrypted block. If an earlier block was readable, the log is not encrypted.
  private static let highestLikelyVersion: UInt64 = 15
}
