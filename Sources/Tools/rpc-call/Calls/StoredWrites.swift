import ByteCoding
import TransportToolKit

/// The writes of `--wait-signed` that a server has stored, until one says that they are signed.
///
/// They are never sent again. A status that their server gave afterwards names a place in each log, and any node of the
/// registry can tell when all up to there is signed.
struct StoredWrites {
  struct Write {
    let number: Int
    let reply: [UInt8]
    let server: ServerArgument
    /// The reply to `status`; nil until there is one.
    var status: [UInt8]?
  }

  private(set) var all: [Write] = []

  mutating func add(_ number: Int, _ reply: [UInt8], at server: ServerArgument) {
    all.append(Write(number: number, reply: reply, server: server))
  }

  var needsStatus: Bool { all.contains { $0.status == nil } }

  /// Takes a status that has arrived after the replies to the server's writes.
  mutating func cover(with status: [UInt8], of server: ServerArgument) {
    for index in all.indices where all[index].server.key == server.key { all[index].status = status }
  }

  /// The request of `wait-signed` for the oldest writes, and their numbers.
  var question: (status: [UInt8], numbers: Set<Int>)? {
    guard let status = all.lazy.compactMap(\.status).first else { return nil }
    return (status, Set(all.filter { $0.status == status }.map(\.number)))
  }

  mutating func take(where isMeant: (Write) -> Bool) -> [Write] {
    defer { all.removeAll(where: isMeant) }
    return all.filter(isMeant)
  }
}
