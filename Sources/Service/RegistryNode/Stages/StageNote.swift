import ByteCoding

/// What a stage tells the others: the state that the parts of one process share in memory.
struct StageNote: Equatable {
  /// Of the stage that orders. The stage for calls names only blocks.
  var needs: Needs?
  /// Of the stage for peers.
  var news = PeerNews()
  var connectionCount = 0
  /// What keeps the stage from its work.
  var waits: [NodeWait] = []
  var survey = StageNotes.Survey(time: 0, answer: [])
}

extension StageNote: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.bool(needs != nil)
    if let needs { writer.value(needs) }
    writer.value(news)
    writer.uint(UInt64(connectionCount))
    writer.uint(UInt64(waits.count))
    for wait in waits {
      writer.string(wait.reason)
      writer.string(wait.text)
    }
    writer.uint64(survey.time)
    writer.buffer(survey.answer)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    if try reader.bool() { needs = try reader.value(Needs.self) }
    news = try reader.value()
    connectionCount = Int(try reader.uint())
    for _ in 0..<(try reader.count()) {
      let (reason, text) = (try reader.string(), try reader.string())
      waits.append(NodeWait(reason, text))
    }
    survey = StageNotes.Survey(time: try reader.uint64(), answer: try reader.buffer())
  }
}
