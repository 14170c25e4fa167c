import Hypercore

/// Checks that a log holds a bee before anything is appended to it. Reads block 0 once per epoch.
final class HeaderCheck {
  private var epoch: UInt64?

  /// - Throws: ``BeeError/invalidBlock(sequence:reason:)`` when the log begins with something else, and errors of the
  ///   log when its only block cannot be read. A longer log may lack its first block: a batch decodes its newest block
  ///   anyway, which is check enough.
  func expectBee(in log: any ReadableLog) throws {
    guard epoch != log.epoch else { return }
    do {
      let name = try Header(decoding: log.block(at: 0)).name
      guard name == Header.protocolName else {
        throw BeeError.invalidBlock(
          sequence: 0, reason: "the log is not a Hyperbee, because its header specifies the protocol \(name)")
      }
    } catch LogError.blockNotAvailable where log.length > 1 {}
    epoch = log.epoch
  }
}
