public import ByteCoding

/// A value on its way to the nodes that are to store it.
struct Commit: Sendable {
  var waitingCount = 0
  var accepted: [DHTReply] = []
  /// The highest error that a node answered.
  var error: UInt64 = 0
}

extension DHTNode {
  /// Sends a command to the nodes that a query found, each with the token that it gave. It fails when no node takes it.
  ///
  /// - Parameters:
  ///   - closest: the answers of those nodes: ``DHTQueryResult/closest``, or some of them.
  ///   - value: what a node gets, since a signature may cover the node's id and token; nil leaves the node out.
  @discardableResult
  public mutating func commit(
    _ command: DHTCommand, target: Fixed32, to closest: [DHTReply], now: UInt64, value: (DHTReply) -> [UInt8]?
  ) -> DHTTask {
    setTime(now)
    let task = makeTask()
    let receivers = closest.compactMap { reply in
      reply.message.token.flatMap { token in value(reply).map { (reply.from, token, $0) } }
    }
    commits[task] = Commit(waitingCount: receivers.count)
    if receivers.isEmpty { endCommit(task, .failure(closest.isEmpty ? .noNodes : .noTokens)) }
    for (address, token, value) in receivers {
      ask(command, to: address, target: target, value: value, token: token, purpose: .commit(task))
    }
    return task
  }

  mutating func commitAnswered(_ task: DHTTask, _ result: Result<DHTReply, DHTError>) {
    guard var commit = commits[task] else { return }
    commit.waitingCount -= 1
    if case .success(let reply) = result {
      if reply.message.error == 0 { commit.accepted.append(reply) }
      commit.error = max(commit.error, reply.message.error)
    }
    commits[task] = commit
    guard commit.waitingCount == 0 else { return }
    if !commit.accepted.isEmpty {
      endCommit(task, .success(commit.accepted))
    } else if commit.error != 0 {
      endCommit(task, .failure(.refused(commit.error)))
    } else if case .failure(let error) = result {
      endCommit(task, .failure(error))
    }
  }

  mutating func endCommit(_ task: DHTTask, _ result: Result<[DHTReply], DHTError>) {
    guard commits.removeValue(forKey: task) != nil else { return }
    _ = requests.takeAll { $0.purpose == .commit(task) }
    events.append(.commitEnded(task, result))
  }
}
