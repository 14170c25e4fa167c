import CompactEncoding
import HyperDB
package import RegistryCalls

/// Collects one page of entries in parts, between which a node answers its other callers.
///
/// It holds nothing of the database, only the last name that it has seen.
package struct EntryScan: Sendable {
  private var request: ListRequest
  private var entries: [Entry] = []
  private var byteCount = 0
  /// How many more entries may be checked.
  private var checksLeft: Int

  package init(_ request: ListRequest, maximumCheckCount: Int = RegistryView.maximumScan) {
    self.request = request
    checksLeft = maximumCheckCount
  }

  /// - Parameter work: how much this part may do. An entry takes one, and one more for each KiB of it.
  /// - Returns: the page; nil when the work is used up before.
  package mutating func advance(
    in view: RegistryView, work: inout Int, where isWanted: (Entry) -> Bool = { _ in true }
  ) throws -> ListResponse? {
    guard work > 0 else { return nil }
    var records = try view.candidates(request)
    while let record = try records.next() {
      if entries.count == request.effectiveLimit || byteCount >= RegistryView.maximumPageSize || checksLeft == 0 {
        return ListResponse(entries: entries, next: request.after)
      }
      guard work > 0 else { return nil }
      checksLeft -= 1
      guard let entry = Entry(record) else { continue }
      var size = Size()
      entry.measure(&size)
      work -= 1 + size.count >> 10
      request.after = entry.name
      guard request.wants(entry), isWanted(entry) else { continue }
      entries.append(entry)
      byteCount += size.count
    }
    return ListResponse(entries: entries)
  }
}
