import ByteCoding
import TestSupport
import Testing

@testable import DHTRPC

/// Requests and their answers.
@Suite struct RequestTests {
  let target = Fixed32(repeating: 0x11)

  @Test(arguments: [.ping, .findNode, DHTCommand(4), DHTCommand(99)])
  func oldTokenIsRefusedBeforeTheCommand(command: DHTCommand) throws {
    var node = Node.make()
    let stranger = Stranger(1)
    let old = node.tokens.token(for: stranger.address.host)
    _ = stranger.ask(&node, command, target: target, token: old)
    #expect(node.takeEvents().isEmpty == command.isBuiltIn)

    let answers = stranger.ask(&node, command, target: target, token: old, now: 15_000)
    let response = try DHTResponse(decoding: try #require(answers.first).bytes)
    #expect(response.error == DHTErrorCode.invalidToken)
    #expect(response.token == node.tokens.token(for: stranger.address.host))
    #expect(node.takeEvents().isEmpty)
    // The fresh one is good.
    _ = stranger.ask(&node, DHTCommand(4), target: target, token: response.token, now: 15_000)
    guard case .command(let request)? = node.takeEvents().first else { throw VectorError("no command") }
    #expect(request.hasToken)
  }

  @Test func unknownCommandsAreAnswered() throws {
    var node = Node.make()
    let other = Stranger(2)
    _ = other.ask(&node, .ping, showsID: true)
    let builtIn = Stranger(1).ask(&node, DHTCommand(number: 99, isBuiltIn: true), target: target)
    #expect(Stranger(1).ask(&node, DHTCommand(99), target: target).isEmpty)
    guard case .command(let request)? = node.takeEvents().first else { throw VectorError("no command") }
    node.refuse(request)
    for datagram in builtIn + node.takeDatagrams() {
      let response = try DHTResponse(decoding: datagram.bytes)
      #expect(response.error == DHTErrorCode.unknownCommand)
      #expect(response.closerNodes == [other.address])
      #expect(response.token == nil)
    }
    node.reply(to: request)
    let response = try DHTResponse(decoding: try #require(node.takeDatagrams().first).bytes)
    #expect(response.token != nil && response.closerNodes == [other.address])
  }

  @Test(arguments: [(4, RequestOptions()), (1, .once)])
  func requestIsSentAgainEachSecond(sends: Int, options: RequestOptions) {
    var node = Node.make()
    let task = node.request(DHTCommand(2), to: Stranger(1).address, options: options, now: 0)
    let sent = node.run(to: 60_000)
    #expect(sent.map(\.time) == (0..<UInt64(sends)).map { $0 * 1000 })
    #expect(Set(sent.map(\.datagram)).count == 1)
    #expect(node.takeEvents() == [.requestEnded(task, .failure(.timeout))])
    #expect(node.nextDeadline == nil)
  }

  @Test func requestOfAQueryIsSentSixTimes() {
    var node = Node.make { $0.bootstrapNodes = [Stranger(1).address] }
    node.query(DHTCommand(2), target: target, now: 0)
    #expect(node.run(to: 60_000).map(\.time) == (0..<6).map { $0 * 1000 })
  }

  @Test func delayedPingWaitsLonger() throws {
    var node = Node.make()
    var options = RequestOptions.once
    options.answerDelay = 5000
    node.request(.delayedPing, to: Stranger(1).address, value: [0x88, 0x13, 0, 0], options: options, now: 0)
    #expect(node.run(to: 5999).count == 1)
    #expect(node.takeEvents().isEmpty)
    _ = node.run(to: 6000)
    #expect(node.takeEvents().count == 1)

    // The other side answers after that time, and not at all after more than 10 seconds.
    let stranger = Stranger(2)
    #expect(stranger.ask(&node, .delayedPing, value: [0x88, 0x13, 0, 0], now: 6000).isEmpty)
    #expect(stranger.ask(&node, .delayedPing, value: [0x11, 0x27, 0, 0], now: 6000).isEmpty)
    #expect(node.run(from: 6000, to: 60_000).map(\.time) == [11_000])
  }

  @Test func transactionZeroIsLikeAnyOther() throws {
    var node = Node.make()
    node.requests = RequestTable(firstTransaction: 0)
    let stranger = Stranger(1)
    let task = node.request(.ping, to: stranger.address, now: 0)
    let datagram = try #require(node.takeDatagrams().first)
    #expect(try DHTRequest(decoding: datagram.bytes).transaction == 0)
    try stranger.answer(&node, datagram)
    guard case .requestEnded(task, .success)? = node.takeEvents().first else {
      throw VectorError("not answered")
    }
    let answers = stranger.ask(&node, .ping, transaction: 0)
    #expect(try DHTResponse(decoding: try #require(answers.first).bytes).transaction == 0)
  }

  @Test func replyCountsFromTheAskedAddressAlone() throws {
    var node = Node.make()
    let stranger = Stranger(1)
    let task = node.request(.ping, to: stranger.address, now: 0)
    let datagram = try #require(node.takeDatagrams().first)
    try stranger.answer(&node, datagram, from: Stranger(2).address)
    try stranger.answer(&node, datagram, from: Stranger(1, port: 1001).address)
    #expect(node.takeEvents().isEmpty)
    // A wrong id makes its sender one without an id.
    try stranger.answer(&node, datagram, id: Stranger(2).address.nodeID, now: 20)
    guard case .requestEnded(task, .success(let reply))? = node.takeEvents().first else {
      throw VectorError("not answered")
    }
    #expect(reply.id == nil && reply.milliseconds == 20)
    #expect(node.nodes.isEmpty)
    // Another copy of the answer meets nothing.
    try stranger.answer(&node, datagram)
    #expect(node.takeEvents().isEmpty)
  }

  @Test func idIsInRequestsFromTheServerSocket() throws {
    var node = Node.make()
    node.request(.ping, to: Stranger(1).address, now: 0)
    var options = RequestOptions()
    options.socket = .client
    node.request(.ping, to: Stranger(1).address, options: options, now: 0)
    let ids = try node.takeDatagrams().map { try DHTRequest(decoding: $0.bytes).id }
    #expect(ids == [Node.address.nodeID, nil])
  }

  @Test func tooManyRequestsWaitAndAreSentLater() throws {
    var node = Node.make()
    for number in 1...400 { node.request(.ping, to: Stranger(UInt32(number)).address, options: .init(), now: 0) }
    node.request(.ping, to: Stranger(999).address, options: .once, now: 0)
    let first = node.takeDatagrams()
    #expect(first.count == SendWindow.slotLimit)
    #expect(first[0].to == Stranger(999).address)
    // An answer makes room for one more.
    try Stranger(1).answer(&node, first[1])
    #expect(node.takeDatagrams().map(\.to) == [Stranger(80).address])
    node.advance(to: 750)
    #expect(node.takeDatagrams().count == SendWindow.slotLimit)
    node.advance(to: 1500)
    #expect(node.takeDatagrams().isEmpty)
    _ = node.run(from: 1500, to: 1_000_000)
    #expect(node.takeEvents().count == 401)
    #expect(node.requests.count == 0 && node.nextDeadline == nil)
  }
}
