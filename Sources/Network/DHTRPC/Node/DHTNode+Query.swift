public import ByteCoding

/// A query, and the question that it asks each node.
struct RunningQuery: Sendable {
  /// The owner that waits for its end.
  enum Purpose: Sendable {
    case caller
    /// The first search of this node for others.
    case bootstrap
    /// A search that keeps the table up to date.
    case refresh
  }

  /// The question to each node.
  struct Question: Sendable {
    let command: DHTCommand
    let target: Fixed32
    let value: [UInt8]?
  }

  var query: Query
  let question: Question
  let purpose: Purpose
}

extension DHTNode {
  /// Searches for the nodes that are closest to a target, and asks each node on the way. Answers come as
  /// ``DHTEvent/queryReply(_:_:)``, and at the end ``DHTEvent/queryEnded(_:_:)``.
  @discardableResult
  public mutating func query(
    _ command: DHTCommand, target: Fixed32, value: [UInt8]? = nil, options: QueryOptions = QueryOptions(),
    now: UInt64
  ) -> DHTTask {
    setTime(now)
    return search(command, target: target, value: value, options: options, purpose: .caller)
  }

  mutating func search(
    _ command: DHTCommand, target: Fixed32, value: [UInt8]? = nil, options: QueryOptions,
    purpose: RunningQuery.Purpose
  ) -> DHTTask {
    let task = makeTask()
    ticks.searched()
    let accepts = settings.accepts
    let query = Query(target: target, own: table.center, options: options) { $0.isReachable && accepts($0) }
    let question = RunningQuery.Question(command: command, target: target, value: value)
    queries[task] = RunningQuery(query: query, question: question, purpose: purpose)
    if startup == .stopped {
      endQuery(task, .failure(.closed))
    } else {
      addNodes(to: task)
      goOn(with: task)
    }
    return task
  }

  /// Gives a query the nodes that it needs besides those it began with. Returns whether it needed any.
  @discardableResult
  private mutating func addNodes(to task: DHTTask) -> Bool {
    guard let target = queries[task]?.question.target, let missing = queries[task]?.query.missingNodes else {
      return false
    }
    let nodes = table.closest(to: target, limit: missing).map(\.address)
    let bootstrapNodes = self.bootstrapNodes
    queries[task]?.query.add(table: nodes, bootstrap: bootstrapNodes)
    return true
  }

  /// Asks the next nodes, and ends the query when none is left.
  mutating func goOn(with task: DHTTask) {
    while let question = queries[task]?.question {
      guard !requests.isFull else { return endQuery(task, .failure(.busy)) }
      guard let node = queries[task]?.query.next() else {
        if addNodes(to: task) { continue }
        break
      }
      var options = RequestOptions()
      options.sends = Self.sendsInQuery
      ask(
        question.command, to: node, target: question.target, value: question.value, options: options,
        purpose: .query(task))
    }
    guard queries[task]?.query.isDone == true, let result = queries[task]?.query.result else { return }
    endQuery(task, .success(result))
  }

  mutating func querySlowed(_ task: DHTTask) {
    queries[task]?.query.slowed()
    goOn(with: task)
  }

  mutating func queryAnswered(_ task: DHTTask, _ request: PendingRequest, _ result: Result<DHTReply, DHTError>) {
    guard let purpose = queries[task]?.purpose else { return }
    switch result {
    case .success(let reply):
      queries[task]?.query.answered(reply, wasSlow: request.isSlow)
      if case .caller = purpose, reply.message.error == 0 { events.append(.queryReply(task, reply)) }
      if reply.from.host != reply.message.to.host { testNAT(with: reply.from) }
    case .failure(let error):
      queries[task]?.query.failed(request.to, isDown: error == .timeout, wasSlow: request.isSlow)
    }
    var options = RequestOptions()
    options.sends = 1
    for hint in queries[task]?.query.takeHints() ?? [] where ticks.mayHint() {
      ask(.downHint, to: hint.to, value: hint.node.encoded(), options: options, purpose: .hint)
    }
    goOn(with: task)
  }

  mutating func endQuery(_ task: DHTTask, _ result: Result<DHTQueryResult, DHTError>) {
    guard let running = queries.removeValue(forKey: task) else { return }
    // Slow nodes may not have answered yet. Their answers are no longer needed.
    _ = requests.takeAll { $0.purpose == .query(task) }
    switch running.purpose {
    case .caller: events.append(.queryEnded(task, result))
    case .bootstrap: searchedAtStart()
    case .refresh: break
    }
  }
}
