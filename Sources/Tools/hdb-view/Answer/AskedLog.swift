import ApplyProgram
import Hypercore

/// A view as a program of `ab-apply(5)` sees it: it asks for the stored blocks, and collects the new ones.
final class AskedLog: AppendableLog {
  private static let cachedByteCount = 32 << 20

  private let ask: (UInt64) throws -> [UInt8]?
  private(set) var length: UInt64 = 0
  private(set) var fork: UInt64 = 0
  /// The blocks that were read or appended. Those of the present batch are nowhere else.
  private var blocks: [UInt64: [UInt8]] = [:]
  private var byteCount = 0

  /// - Parameter ask: returns a block from before the present batch.
  init(ask: @escaping (UInt64) throws -> [UInt8]?) { self.ask = ask }

  /// Takes the state of the view before a batch.
  func begin(_ state: ApplyBatch.View, isResuming: Bool) {
    let isOther = isResuming || state.length != length
    if isOther { fork += 1 }
    if isOther || byteCount > Self.cachedByteCount { (blocks, byteCount) = ([:], 0) }
    length = state.length
    if let last = state.last, length > 0 { keep(last, at: length - 1) }
  }

  func block(at index: UInt64) throws -> [UInt8] {
    if let block = blocks[index] { return block }
    guard index < length, let block = try ask(index) else {
      throw LogError.blockNotAvailable(index: index, length: length)
    }
    keep(block, at: index)
    return block
  }

  @discardableResult
  func append(_ new: [[UInt8]]) -> UInt64 {
    for block in new {
      keep(block, at: length)
      length += 1
    }
    return length
  }

  func truncate(to length: UInt64) { preconditionFailure("the rule only appends") }

  func snapshot() -> any ReadableLog { Prefix(self) }

  private func keep(_ block: [UInt8], at index: UInt64) {
    blocks[index] = block
    byteCount += block.count
  }

  /// Valid until the program must resume.
  private final class Prefix: ReadableLog {
    private let log: AskedLog
    let length: UInt64
    let fork: UInt64

    init(_ log: AskedLog) { (self.log, length, fork) = (log, log.length, log.fork) }

    func block(at index: UInt64) throws -> [UInt8] { try log.block(at: index) }
    func snapshot() -> any ReadableLog { self }
  }
}
