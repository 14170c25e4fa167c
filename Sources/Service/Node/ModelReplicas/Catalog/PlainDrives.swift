import Autobase
import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import HypercoreCrypto
import IndexEncoder
import NodeCore
import Registry

/// Finds the drives of entries that a node follows although no version pins them: those that the store has, and those
/// that a peer offers. Any other entry costs nothing.
///
/// An offer names a log only by its discovery key, a hash. So a new offer is compared with all entries in the
/// background, and an unmatched offer with each entry that is added later.
struct PlainDrives {
  private static let entries = KeyRange(
    gt: [UInt8(RecordCollection.entries.id)], lt: [UInt8(RecordCollection.entries.id) + 1])
  /// The delay before searching for an offered log. By then, a version that pins the log is usually signed.
  private static let delayMilliseconds: UInt64 = 250

  private(set) var drives: Set<Fixed32> = []
  /// The discovery keys of offered logs that match no entry yet.
  private var unknown: Set<Fixed32> = []
  private var cursor = ViewCursor(Self.entries)
  private var searchTime: UInt64?
  private var surveyTime: UInt64?
  private var earliestSurvey: UInt64 = 0
  /// Whether ``drives`` has been filled once.
  private(set) var isSurveyed = false

  var nextDeadline: UInt64? { [cursor.isSettled ? searchTime : nil, surveyTime].compactMap(\.self).min() }

  mutating func offered(_ log: Fixed32, at now: UInt64) {
    if unknown.insert(log).inserted { searchTime = searchTime ?? now + Self.delayMilliseconds }
  }

  mutating func follow(_ cut: Cut) { if cursor.isBehind(cut) { cursor = ViewCursor(Self.entries) } }

  /// Schedules a survey, because the store or the view may have changed.
  mutating func noteChange(at now: UInt64) { surveyTime = surveyTime ?? max(now, earliestSurvey) }

  /// Matches offered logs with the drives of entries.
  ///
  /// - Parameter isOpen: whether a log is still offered, and neither stored nor pinned by a version.
  /// - Returns: false if the search needs another step.
  mutating func search(
    _ signed: Hyperbee, to length: UInt64, at now: UInt64, work: inout Int, isOpen: (Fixed32) throws -> Bool
  ) throws -> Bool {
    if cursor.isSettled, searchTime ?? .max <= now {
      unknown = try unknown.filter(isOpen)
      (cursor, searchTime) = (ViewCursor(Self.entries), nil)
    }
    guard !unknown.isEmpty, searchTime == nil || !cursor.isSettled else {
      cursor = ViewCursor(Self.entries, at: length)
      return true
    }
    var cursor = cursor
    defer { self.cursor = cursor }
    let entries = RegistryView(signed.at(length))
    return try cursor.advance(in: signed, to: length, work: &work) { key, value in
      var reader = IndexKeyReader(key)
      _ = try reader.uint()
      guard value != nil, let drive = try entries.get(reader.string())?.driveKey else { return }
      if unknown.remove(discoveryKey(of: drive)) != nil { drives.insert(drive) }
    }
  }

  /// Adds the drives of the store that entries name, and removes those that none does. It reads the heads of all logs,
  /// so it is done less often the more there are.
  mutating func survey(
    _ sharing: SharingPolicy, signed: Hyperbee, at now: UInt64, isOpen: (Fixed32) throws -> Bool
  ) throws {
    guard surveyTime ?? .max <= now else { return }
    (surveyTime, earliestSurvey) = (now + 1_000, now + 1_000)
    let (node, stored) = (sharing.node, try sharing.drivesOfEntries())
    let entries = RegistryView(signed)
    let cores = try node.store.cores().map(\.key)
    // Keep the drive of a deleted entry until the deletion is signed, since it may be undone until then.
    let others = try (isSurveyed ? Array(drives) : cores).filter { key in
      // A reader's request for a drive looks like an offer, so drop a drive that is empty and no longer offered.
      guard !stored.contains(key), try isOpen(discoveryKey(of: key)) || node.store.get(key: key).length > 0 else {
        return false
      }
      return try entries.get(driveKey: key) != nil || node.base.reading { try node.view.get(driveKey: key) } != nil
    }
    drives = stored.union(others)
    unknown = try unknown.filter(isOpen)
    (isSurveyed, surveyTime, earliestSurvey) = (true, nil, now + max(250, 10 * UInt64(cores.count)))
  }
}
