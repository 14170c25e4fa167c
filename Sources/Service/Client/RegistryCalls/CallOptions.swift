import ByteCoding
package import Definitions

/// What a caller asks of a call beside its request: `[CONSISTENCY/][once/SERIES/NUMBER/][key/HASH/NUMBER/]METHOD`.
/// A resolved key has `id` in the place of `key`.
///
/// The terms are a part of the method's name so that a node that does not know them does nothing, and says so.
package struct CallOptions: Sendable, Hashable {
  /// The context of the error if a write under a key was refused before.
  package static let replayedContext = "replayed"

  package var consistency: Consistency
  /// Beside a key, the id that release 0.2.0 gives the write.
  package var id: WriteID?
  package var key: WriteKey?

  package init(_ consistency: Consistency = .local, id: WriteID? = nil, key: WriteKey? = nil) {
    (self.consistency, self.id, self.key) = (consistency, id, key)
  }

  package var countsOnce: Bool { id != nil || key != nil }

  /// Takes the terms off a name. It leaves what it cannot read, which is then no method.
  package init(takenFrom method: inout String) {
    self.init()
    guard method.utf8.contains(UInt8(ascii: "/")) else { return }
    var parts = method.split(separator: "/", maxSplits: 7, omittingEmptySubsequences: false)[...]
    if let named = (Consistency.all + [.settled]).first(where: { $0.description == parts[0] }) {
      consistency = named
      parts.removeFirst()
    }
    func take(_ word: String) -> (bytes: [UInt8], number: UInt64)? {
      guard parts.count > 3, case let words = Array(parts), words[0] == word,
        let bytes = Hex.decode(String(words[1])), bytes.count == WriteID.seriesSize,
        let number = UInt64(words[2]), number < WriteID.numberLimit
      else { return nil }
      parts.removeFirst(3)
      return (bytes, number)
    }
    id = take("once").map { WriteID(series: $0.bytes, number: $0.number) }
    key = take("key").map { WriteKey(hash: $0.bytes, number: $0.number) }
    key = key ?? take("id").map { WriteKey(resolved: WriteID(series: $0.bytes, number: $0.number)) }
    method = parts.joined(separator: "/")
  }

  /// The terms that a node has not understood. It names them with the method, in its message for an unknown one.
  package init(leftIn message: String) {
    var name = message.split(separator: "'").dropFirst().joined()
    self.init(takenFrom: &name)
  }

  package func method(_ name: String) -> String {
    guard self != CallOptions() else { return name }
    let once = id.map { "once/\(Hex.encode($0.series))/\($0.number)/" } ?? ""
    let keyed = key.map { "\($0.isResolved ? "id" : "key")/\(Hex.encode($0.hash))/\($0.number)/" } ?? ""
    return (consistency == .local ? "" : "\(consistency)/") + once + keyed + name
  }
}
