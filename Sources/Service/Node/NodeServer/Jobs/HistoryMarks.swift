import ByteCoding
import RegistryNode

/// How long the signed view was at earlier moments. Blocks carry no time, so this tells which history is old.
struct HistoryMarks: Equatable {
  private struct Mark: Equatable {
    let length: UInt64
    var moment: RetentionMoment
  }

  /// Oldest first.
  private var marks: [Mark] = []
  /// The length of the newest mark, which may be gone.
  private var length: UInt64 = 0

  init() {}

  /// Adds a mark if the view has grown: daily, or twice within a shorter `age`.
  mutating func note(_ signedLength: UInt64, keeping age: UInt64, _ clocks: MemberClocks, uptime: UInt64) {
    if signedLength > length, marks.last?.moment.age(clocks, running: uptime) ?? .max >= min(JobRecord.day, age / 2) {
      length = signedLength
      marks.append(Mark(length: length, moment: RetentionMoment(running: uptime, time: clocks.own)))
    }
    for index in marks.indices { marks[index].moment.agree(clocks, running: uptime) }
    // Marks must not pile up while compactions fail.
    if let old = length(olderThan: age, clocks, uptime: uptime) { marks.removeAll { $0.length < old } }
  }

  func length(olderThan age: UInt64, _ clocks: MemberClocks, uptime: UInt64) -> UInt64? {
    marks.last { $0.moment.age(clocks, running: uptime) >= age }?.length
  }

  mutating func forget(through length: UInt64) { marks.removeAll { $0.length <= length } }
}

extension HistoryMarks: CompactCodable {
  func encode(into writer: inout Writer) {
    for number in [length, UInt64(marks.count)] { writer.uint(number) }
    for mark in marks {
      writer.uint(mark.length)
      writer.value(mark.moment)
    }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    length = try reader.uint()
    for _ in 0..<(try reader.count()) { marks.append(try Mark(length: reader.uint(), moment: reader.value())) }
  }
}
