import ByteCoding
package import Definitions

/// What a caller asks of a call beside its request: `[CONSISTENCY/][once/SERIES/NUMBER/]METHOD`.
///
/// The terms are a part of the method's name so that a node that does not know them does nothing, and says so.
package struct CallTerms: Sendable, Hashable {
  package var consistency: Consistency
  package var id: WriteID?

  package init(_ consistency: Consistency = .local, id: WriteID? = nil) {
    (self.consistency, self.id) = (consistency, id)
  }

  /// Takes the terms off a name. It leaves what it cannot read, which is then no method.
  package init(takenFrom method: inout String) {
    self.init()
    guard method.utf8.contains(UInt8(ascii: "/")) else { return }
    var parts = method.split(separator: "/", maxSplits: 4, omittingEmptySubsequences: false)[...]
    if let named = (Consistency.all + [.settled]).first(where: { $0.description == parts[0] }) {
      consistency = named
      parts.removeFirst()
    }
    if parts.count > 3, case let words = Array(parts), words[0] == "once",
      let series = Hex.decode(String(words[1])), series.count == WriteID.seriesSize,
      let number = UInt64(words[2]), number < WriteID.numberLimit
    {
      id = WriteID(series: series, number: number)
      parts.removeFirst(3)
    }
    method = parts.joined(separator: "/")
  }

  package func method(_ name: String) -> String {
    guard self != CallTerms() else { return name }
    let once = id.map { "once/\(Hex.encode($0.series))/\($0.number)/" } ?? ""
    return (consistency == .local ? "" : "\(consistency)/") + once + name
  }
}
