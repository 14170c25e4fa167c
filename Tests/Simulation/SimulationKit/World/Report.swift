/// The results of a run.
public struct Report: Sendable, Hashable, CustomStringConvertible {
  /// A hash over the time and text of every event. Equal settings always give the same hash, on any machine.
  public var traceHash: UInt64
  /// The number of events.
  public var eventCount: Int
  /// The virtual duration of the whole run in seconds.
  public var seconds: UInt64
  /// The virtual time in seconds from the end of the faults until all nodes agreed.
  public var recoverySeconds: UInt64
  /// The number of acknowledged entries.
  public var entryCount: Int
  /// The number of refused writes.
  public var refusedCount: Int
  /// The number of acknowledged versions of models.
  package var versionCount: Int
  /// How many of these the faults have destroyed in a way that no promise covers.
  package var excusedCount: Int
  /// The number of delivered frames; with a DHT, of datagrams.
  public var frameCount: Int
  /// The number of bytes in these frames.
  public var byteCount: Int
  /// The number of commits on all disks.
  public var commitCount: Int
  /// The largest number of steps that one node took in 30 idle seconds.
  public var idleStepCount: Int
  /// How often each fault happened.
  public var faultCounts: [String]
  /// The final length of the system view.
  public var indexedLength: UInt64
  /// The block of which the faults have left no copy, so that the nodes could not agree; nil if they did.
  package var lostCause: String?

  public var description: String {
    """
    \(entryCount) entries (\(refusedCount) refused), \(versionCount) versions (\(excusedCount) excused), \
    system \(indexedLength), \(seconds) s, agreed after \
    \(recoverySeconds) s, \(frameCount) frames, \(byteCount) bytes, \(commitCount) commits, \(eventCount) events, \
    idle \(idleStepCount), trace \(String(traceHash, radix: 16)) [\(faultCounts.joined(separator: " "))]\
    \(lostCause.map { " LOST CAUSE: no copy is left of \($0)" } ?? "")
    """
  }
}
