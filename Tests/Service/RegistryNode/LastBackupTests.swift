import ByteCoding
import Testing

@testable import NodeCore

/// What the nodes of a cluster tell each other about its last snapshot.
@Suite struct LastBackupTests {
  private let day: UInt64 = 86_400_000
  private let now: UInt64 = 1_800_000_000_000

  private func changed(_ record: LastBackup = LastBackup(), _ change: (inout LastBackup) -> Void) -> LastBackup {
    var record = record
    change(&record)
    return record
  }

  private func merged(_ a: LastBackup, _ b: LastBackup) -> LastBackup { changed(a) { $0.merge(b) } }

  @Test func theOrderOfMergesDoesNotMatter() {
    var all = [LastBackup()]
    for time in [now, now + day] {
      all += all.flatMap { record in
        [
          changed(record) { $0.noteSnapshot(begunAt: time) }, changed(record) { $0.expect(at: time) },
          changed(record) { $0.discontinue(at: time) },
        ]
      }
    }
    for a in all {
      for b in all {
        #expect(merged(a, b) == merged(b, a) && merged(a, a) == a)
        #expect(all.allSatisfy { merged(merged(a, b), $0) == merged(a, merged(b, $0)) })
      }
    }
  }

  @Test(arguments: [1_900_000_000_000, UInt64.max - 1])
  func aClockThatIsAheadDoesNotSilenceTheAlarm(wrong: UInt64) throws {
    let record = changed {
      $0.expect(at: wrong)
      $0.noteSnapshot(begunAt: wrong)
    }
    #expect(try LastBackup(decoding: record.encoded()).isOverdue(at: now))
  }

  @Test func aClockThatWasAheadHidesNoLaterEvent() {
    let wrong = changed {
      $0.expect(at: now + 900 * day)
      $0.noteSnapshot(begunAt: now + 900 * day)
    }
    #expect(merged(wrong, changed(wrong) { $0.noteSnapshot(begunAt: now) }).time == now)
    #expect(!merged(wrong, changed(wrong) { $0.discontinue(at: now) }).isExpected)
  }

  @Test func snapshotsByHandAreFreshButDecideNothing() {
    let (scheduled, byHand) = (changed { $0.expect(at: now) }, changed { $0.noteSnapshot(begunAt: now + 2 * day) })
    #expect(!byHand.isOverdue(at: now + 90 * day))
    #expect(!scheduled.isOverdue(at: now + day) && scheduled.isOverdue(at: now + 2 * day))
    let both = merged(scheduled, byHand)
    #expect(!both.isOverdue(at: now + 3 * day) && both.isOverdue(at: now + 4 * day))
  }

  @Test func cardsOnlyGrowAtTheirEnd() throws {
    let stamps = [UInt8](repeating: 7, count: 64)
    for settings in [nil, try SettingStamps(decoding: stamps)] {
      let plain = NodeCapabilities(place: 1, settings: settings)
      let start: [UInt8] = [1, 0, 1, 0, 0, 0, 0, 0, 0, 0]
      #expect(plain.encoded() == start + (settings == nil ? [] : stamps))
      var full = plain
      full.makesBackups = true
      full.lastBackup.noteSnapshot(begunAt: 9)
      full.lastBackup.expect(at: 5)
      let end: [UInt8] = [1, 9, 9, 5, 5, 1]
      #expect(full.encoded() == start + (settings ?? SettingStamps()).encoded() + end)
      for card in [plain, full] { #expect(try NodeCapabilities(decoding: card.encoded()) == card) }
    }
  }
}
