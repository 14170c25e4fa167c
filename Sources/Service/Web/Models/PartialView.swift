import Hypercore

/// The view in a store that lacks some of its blocks. Most reads need none of them.
final class PartialView: ReadableLog {
  private let log: any ReadableLog
  private let directory: String

  init(_ log: any ReadableLog, in directory: String) { (self.log, self.directory) = (log, directory) }

  var length: UInt64 { log.length }
  var fork: UInt64 { log.fork }
  var epoch: UInt64 { log.epoch }

  func block(at index: UInt64) throws -> [UInt8] {
    try StoreMember.explainingGaps(in: directory) { try log.block(at: index) }
  }
  func snapshot() throws -> any ReadableLog { PartialView(try log.snapshot(), in: directory) }
  func reading<R>(_ body: () throws -> R) throws -> R { try log.reading(body) }
}
