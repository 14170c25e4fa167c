import ByteCoding
import Hypercore

/// Whose operations have made the blocks of a log of `hdb-view apply`.
///
/// Stored with the log. The key `w` ‖ the inverted index of a block, 8 bytes, names the writer from that block on; the key
/// `n` ‖ a writer's key holds the name of its node.
struct AppliedWriters: ChangeWriters {
  private static let runs = Array("w".utf8)

  let log: Hypercore

  func writer(ofBlock index: UInt64) throws -> Fixed32? {
    try log.locals(from: Self.key(index), to: Self.key(0) + [0], limit: 1).first.flatMap { Fixed32($0.value) }
  }

  func names() throws -> [Fixed32: String] {
    try log.locals(from: Array("n".utf8), to: Array("o".utf8)).reduce(into: [:]) { names, item in
      if let writer = Fixed32(item.key.dropFirst()) { names[writer] = String(decoding: item.value, as: UTF8.self) }
    }
  }

  func note(_ writer: Fixed32, fromBlock index: UInt64) throws { try log.setLocal(Self.key(index), writer.bytes) }

  func note(_ name: String, of writer: Fixed32) throws { try log.setLocal(Self.key(writer), Array(name.utf8)) }

  func truncate(to length: UInt64) throws {
    for (key, _) in try log.locals(from: Self.runs, to: Self.key(length) + [0]) { try log.setLocal(key, nil) }
  }

  private static func key(_ index: UInt64) -> [UInt8] { runs + (~index).sortableBytes }
  private static func key(_ writer: Fixed32) -> [UInt8] { "n".utf8 + writer.bytes }
}
