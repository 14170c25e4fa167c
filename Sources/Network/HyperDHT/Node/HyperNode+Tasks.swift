internal import ByteCoding
public import DHTRPC

/// Who waits for the end of a task of the DHT.
enum TaskOwner: Sendable {
  /// A server looks for the nodes at which it is to be announced.
  case search(server: Fixed32)
  /// A server is announced at those nodes.
  case announcement(server: Fixed32)
  /// A server asks a node whether others can still find it there.
  case check(server: Fixed32, DHTAddress)
  /// A server needs a token to take its announcement back.
  case farewellToken(server: Fixed32)
  /// A server takes its announcement back.
  case farewell(server: Fixed32)
  /// A round of a topic looks for peers and for the nodes that store it.
  case topicSearch(Fixed32)
  /// This side is announced at those nodes.
  case topicAnnouncement(Fixed32)
  /// This side needs a token to leave a topic.
  case topicToken(Fixed32)
  /// This side leaves a topic.
  case topicFarewell(Fixed32)
  /// A client looks for nodes that know the server.
  case lookout(ConnectTask)
  /// A client has sent its handshake to a node.
  case handshake(ConnectTask, DHTAddress)
  /// A client finds out whether it can reach an address of the server.
  case reach(ConnectTask)
  /// A client prepares holes in the NATs.
  case punch(ConnectTask, ClientPunch.Question)
}

extension HyperNode {
  /// Handles the events of the DHT node until there are none left.
  func settle() {
    while true {
      let told = dht.takeEvents()
      if told.isEmpty { return }
      for event in told { handle(event) }
    }
  }

  private func handle(_ event: DHTEvent) {
    switch event {
    case .command(let request): answer(request)
    case .ready:
      isStarting = false
      events.append(.ready)
      announceServers()
      lookTopicsUp()
    case .statusChanged: events.append(.statusChanged)
    case .wokeUp:
      announceServers()
      lookTopicsUp()
    case .queryReply(let task, let reply):
      switch owners[task] {
      case .lookout(let attempt): found(reply, attempt)
      case .topicSearch(let topic): named(reply, topic: topic)
      default: break
      }
    case .queryEnded(let task, let result):
      switch owners.removeValue(forKey: task) {
      case .search(let server): searchEnded(server, result)
      case .lookout(let attempt): lookoutEnded(attempt, result)
      case .topicSearch(let topic): topicSearchEnded(topic, result)
      default: break
      }
    case .commitEnded(let task, let result):
      switch owners.removeValue(forKey: task) {
      case .announcement(let server): announcementEnded(server, result)
      case .topicAnnouncement(let topic): topicAnnouncementEnded(topic, result)
      default: break
      }
    case .requestEnded(let task, let result):
      requestEnded(owners.removeValue(forKey: task), result)
    }
  }

  private func requestEnded(_ owner: TaskOwner?, _ result: Result<DHTReply, DHTError>) {
    switch owner {
    case .check(let server, let address): checkEnded(server, address, result)
    case .farewellToken(let server): farewellTokenCame(server, result)
    case .farewell(let server): farewellEnded(server)
    case .topicToken(let topic): topicTokenCame(topic, result)
    case .topicFarewell(let topic): topicFarewellEnded(topic)
    case .handshake(let attempt, let address): handshakeEnded(attempt, address, result)
    case .reach(let attempt): reachEnded(attempt, result)
    case .punch(let attempt, let question):
      attempts[attempt]?.punch?.answered(question, result)
      reviewWays(of: attempt)
    default: break
    }
  }

  /// Asks one node.
  func request(
    _ command: DHTCommand, to address: DHTAddress, target: Fixed32? = nil, value: [UInt8]? = nil,
    token: Fixed32? = nil, options: RequestOptions = RequestOptions(), for owner: TaskOwner
  ) {
    owners[
      dht.request(command, to: address, target: target, value: value, token: token, options: options, now: now)] = owner
  }

  /// Ends tasks that are no longer needed. Their owners are not notified.
  func drop(where condition: (TaskOwner) -> Bool) {
    for (task, owner) in owners where condition(owner) {
      owners[task] = nil
      dht.cancel(task)
    }
  }
}

extension DHTCommand {
  /// The DHT's name for a command of HyperDHT.
  public init(_ command: PeerCommand) { self.init(command.rawValue) }
}
