import CompactEncoding
import DHTRPC
import TestSupport

extension FuzzTarget {
  /// Datagrams to a DHT node, and its messages.
  static let dht = FuzzTarget(
    "dht", "datagrams to a DHT node that asks, searches and answers",
    shapes: [Shape(DHTRequest.self), Shape(DHTResponse.self), Shape("DHTNode", runNode)],
    vectors: ["05-dht-rpc", "05-dht-capture"],
    more: {
      let datagrams = try Samples.bytes(in: ["05-dht-rpc"], limit: 300).filter { [3, 0x13].contains($0[0]) }
      // The node has started. It is asked, searches, asks, and gets an answer; then time passes.
      return datagrams.map { datagram in
        let piece = InputReader.pieces([datagram])
        return [2, 0, 5, 0] + piece + [3, 3, 9, 4, 4, 2, 0] + piece + [0, 6, 200, 6, 0xf9, 0x20, 0]
      }
    })

  private static func runNode(_ input: [UInt8]) throws -> FuzzOutcome {
    var reader = InputReader(input)
    var settings = DHTSettings(serverPort: 1)
    let hosts = (1...8).map { DHTAddress(host: IPv4Address(bits: 10 << 24 | $0), port: 1000) }
    settings.bootstrapNodes = [hosts[0], hosts[1]]
    settings.isPersistent = [true, false, nil][reader.number(below: 3)]
    var node = DHTNode(settings, generator: SeededGenerator(seed: 1), now: 0)
    var now: UInt64 = 0
    var tasks: [DHTTask] = []
    var ended: Set<DHTTask> = []
    var replies: [DHTReply] = []
    var commands: [IncomingRequest] = []
    var sent: [DHTDatagram] = []
    var isAccepted = false

    func drain() throws {
      for event in node.takeEvents() {
        switch event {
        case .command(let request): commands.append(request)
        case .queryReply(let task, let reply):
          try require(!ended.contains(task), "a query continues after its end")
          replies.append(reply)
        case .requestEnded(let task, _), .queryEnded(let task, _), .commitEnded(let task, _):
          try require(ended.insert(task).inserted, "a task ends twice")
        case .ready, .statusChanged, .wokeUp: break
        }
      }
      for datagram in node.takeDatagrams() {
        try require(datagram.to.port != 0, "a datagram goes to port 0")
        sent.append(datagram)
      }
    }

    while !reader.isAtEnd {
      switch reader.number(below: 9) {
      case 0, 1:
        let datagram = reader.piece()
        isAccepted = node.receive(datagram, from: hosts[reader.number(below: 8)], on: .server, now: now) || isAccepted
      case 2:
        // An answer to something that the node asked.
        guard !sent.isEmpty else { break }
        let request = sent[reader.number(below: sent.count)]
        var answer = reader.piece()
        guard answer.count > 4, request.bytes.count > 4 else { break }
        answer[0] = 0x13
        answer.replaceSubrange(2..<4, with: request.bytes[2..<4])
        node.receive(answer, from: request.to, on: reader.byte() & 1 == 0 ? request.socket : .server, now: now)
      case 3:
        tasks.append(node.query(DHTCommand(reader.number() & 0xff), target: hosts[7].nodeID, now: now))
      case 4: tasks.append(node.request(.findNode, to: hosts[reader.number(below: 8)], target: Fixed32(), now: now))
      case 5: node.start(now: now)
      case 6:
        now += reader.number() % 100_000
        for _ in 0..<50 { if let next = node.nextDeadline, next <= now { node.advance(to: next) } }
        node.advance(to: now)
      case 7:
        tasks.append(node.commit(DHTCommand(4), target: Fixed32(), to: replies.suffix(3), now: now) { _ in [1] })
        if reader.byte() & 1 == 0 { node.cancel(tasks[reader.number(below: tasks.count)]) }
      default:
        guard let command = commands.popLast() else { break }
        if reader.byte() & 1 == 0 { node.reply(to: command, [1]) } else { node.refuse(command) }
      }
      try drain()
    }
    node.stop()
    try drain()
    try require(ended == Set(tasks), "\(tasks.count) tasks began, \(ended.count) ended")
    try require(node.nextDeadline == nil, "a stopped node waits for something")
    return isAccepted ? .accepted : .refused
  }
}
