import Hyperbee
import Hypercore
import IndexEncoder
import Registry
import Testing

@testable import ModelReplicas

/// When the catalog of models may move on without reading the view.
@Suite struct ViewCursorTests {
  private let log = MemoryLog()
  private let bee: Hyperbee
  private let note = (VersionTable.range.gt ?? []) + [1]

  init() throws {
    bee = Hyperbee(log)
    try bee.put([0], [])
  }

  /// A cursor at the end of the log.
  private func cursor() -> ViewCursor { ViewCursor(VersionTable.range, at: log.length) }

  /// The keys that a cursor reads on its way to the end of the log, after it has passed over what it can.
  private func changedKeys(_ cursor: inout ViewCursor) throws -> [[UInt8]] {
    var keys: [[UInt8]] = []
    var work = Int.max
    cursor.passOverRecords(to: log.length, appliedBy: bee)
    _ = try cursor.advance(in: Hyperbee(log), to: log.length, work: &work) { key, _ in keys.append(key) }
    return keys
  }

  @Test func recordsArePassedOver() throws {
    var cursor = cursor()
    try bee.put([1], [])
    cursor.passOverRecords(to: log.length, appliedBy: bee)
    #expect(cursor.length == log.length)
  }

  @Test func noteBetweenRecordsIsRead() throws {
    var cursor = cursor()
    for key in [[1], note, [2]] { try bee.put(key, []) }
    #expect(try changedKeys(&cursor) == [note])
    try bee.delete(note)
    #expect(try changedKeys(&cursor) == [note])
  }

  /// As after a fast-forward or a restart, and in a stage.
  @Test func noteOfAnotherProcessIsRead() throws {
    var cursor = cursor()
    try Hyperbee(log).put(note, [])
    try bee.put([1], [])
    #expect(try changedKeys(&cursor) == [note])
  }

  @Test func noteInThePlaceOfARecordIsRead() throws {
    var cursor = cursor()
    try bee.put([1], [])
    try log.truncate(to: cursor.length)
    try Hyperbee(log).put(note, [])
    #expect(try changedKeys(&cursor) == [note])
  }
}
