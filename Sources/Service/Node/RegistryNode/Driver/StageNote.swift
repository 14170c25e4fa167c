import Autobase
import ByteCoding
import JSON

/// What a stage tells the others: the state that the parts of one process share in memory.
struct StageNote: Equatable {
  /// What the `order` stage needs replicated. The `calls` stage fills in only the blocks.
  var demand: ReplicationDemand?
  /// The state of replication, from the `peers` stage.
  var peerState = ReplicationState()
  var connectionCount = 0
  /// What keeps the stage from its work, or from a part of it.
  var waits: [NodeWait] = []
  var survey = StageNotes.Survey(time: 0, answer: [])
  /// From the `calls` stage: whether writes wait for the node's turn, which a vote should then not use up.
  var holdsWrites = false
  /// From the `calls` stage: the number of its newest ``QuorumRead``, or 0.
  var question: UInt64 = 0
  /// The answers to quorum reads, which the `peers` stage passes to the `calls` stage.
  var answers: [Fixed32: Freshness.Answer] = [:]
  var isShutOut = false
  var prospect = QuorumRead.Prospect.good
  var lacksMajority = false
  /// From the `order` stage: whether it holds the write lock for ``LongWork``.
  var hasLongWork = false
  /// When the stage last took a step, in seconds since the machine booted.
  var lastStepTime: UInt64 = 0
  /// From the `calls` and `order` stages: changes when the `peers` stage is to request votes.
  var voteRequestCount: UInt64 = 0
  /// From the `calls` stage.
  var https: HTTPSStatus?
}

extension StageNote: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.bool(demand != nil)
    if let demand { writer.value(demand) }
    writer.value(peerState)
    writer.uint(UInt64(connectionCount))
    writer.uint(UInt64(waits.count))
    for wait in waits {
      writer.string(wait.reason)
      writer.string(wait.text)
    }
    writer.uint64(survey.time)
    writer.buffer(survey.answer)
    // Add new fields at the end, and keep reading the notes of the last release, which lack them.
    writer.bool(holdsWrites)
    writer.uint(demand?.permit?.length ?? 0)
    writer.uint(demand?.permit?.delayMilliseconds ?? 0)
    writer.uint(question)
    writer.bool(isShutOut)
    writer.uint(prospect.rawValue)
    writer.uint(UInt64(answers.count))
    for (key, answer) in answers {
      writer.fixed32(key)
      writer.uint(answer.question)
      writer.value(answer.mark)
    }
    for (_, answer) in answers { writer.uint(answer.logLength) }
    writer.uint(lastStepTime)
    let followed = demand?.permit?.followed ?? []
    writer.uint(UInt64(followed.count))
    for key in followed { writer.fixed32(key) }
    writer.bool(lacksMajority)
    writer.bool(hasLongWork)
    writer.uint(UInt64(demand?.limits.count ?? 0))
    for (key, limit) in demand?.limits ?? [:] {
      writer.fixed32(key)
      writer.uint(UInt64(limit))
    }
    writer.uint(voteRequestCount)
    writer.uint(peerState.voteRequestCount)
    writer.string(https?.json.text() ?? "")
  }

  init(from reader: inout Reader) throws(DecodingError) {
    if try reader.bool() { demand = try reader.value(ReplicationDemand.self) }
    peerState = try reader.value()
    connectionCount = Int(try reader.uint())
    for _ in 0..<(try reader.count()) {
      let (reason, text) = (try reader.string(), try reader.string())
      waits.append(NodeWait(reason, text))
    }
    survey = StageNotes.Survey(time: try reader.uint64(), answer: try reader.buffer())
    holdsWrites = try reader.bool()
    let permit = Voter.Permit(length: try reader.uint(), delayMilliseconds: try reader.uint())
    if permit.delayMilliseconds > 0 { demand?.permit = permit }
    (question, isShutOut) = (try reader.uint(), try reader.bool())
    prospect = QuorumRead.Prospect(rawValue: try reader.uint()) ?? .good
    var keys: [Fixed32] = []
    for index in 0..<(try reader.count()) {
      keys.append(try reader.fixed32())
      answers[keys[index]] = Freshness.Answer(question: try reader.uint(), mark: try reader.value())
    }
    for key in keys {
      let length = try reader.uint()
      answers[key]?.logLength = length
    }
    lastStepTime = try reader.uint()
    var followed: Set<Fixed32> = []
    for _ in 0..<(try reader.count()) { followed.insert(try reader.fixed32()) }
    if !followed.isEmpty { demand?.permit?.followed = followed }
    (lacksMajority, hasLongWork) = (try reader.bool(), try reader.bool())
    for _ in 0..<(try reader.count()) {
      let (key, limit) = (try reader.fixed32(), try reader.uint())
      demand?.limits[key] = Int(clamping: limit)
    }
    (voteRequestCount, peerState.voteRequestCount) = (try reader.uint(), try reader.uint())
    let text = try reader.string()
    if !text.isEmpty { https = HTTPSStatus(try? JSON(parsing: text)) }
  }
}
