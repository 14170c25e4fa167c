public import ByteCoding

extension DHTNode {
  /// Asks a node. The answer comes as ``DHTEvent/requestEnded(_:_:)``.
  @discardableResult
  public mutating func request(
    _ command: DHTCommand, to address: DHTAddress, target: Fixed32? = nil, value: [UInt8]? = nil,
    token: Fixed32? = nil, options: RequestOptions = RequestOptions(), now: UInt64
  ) -> DHTTask {
    setTime(now)
    return ask(command, to: address, target: target, value: value, token: token, options: options, purpose: .caller)
  }

  /// Ends a request, a query or a commit, with the error ``DHTError/cancelled``. Does nothing when it has ended.
  public mutating func cancel(_ task: DHTTask) {
    if let request = requests.take(task) {
      ended(request, .failure(.cancelled))
    } else if queries[task] != nil {
      endQuery(task, .failure(.cancelled))
    } else if commits[task] != nil {
      endCommit(task, .failure(.cancelled))
    }
  }

  @discardableResult
  mutating func ask(
    _ command: DHTCommand, to address: DHTAddress, target: Fixed32? = nil, value: [UInt8]? = nil,
    token: Fixed32? = nil, options: RequestOptions = RequestOptions(), purpose: PendingRequest.Purpose
  ) -> DHTTask {
    let socket = options.socket ?? mainSocket
    let isPossible = startup != .stopped && !requests.isFull && address.isReachable
    let transaction = isPossible ? requests.makeTransaction() : 0
    let message = DHTRequest(
      transaction: transaction, to: address, id: visibleID(on: socket), token: token, command: command,
      target: target, value: value)
    let request = PendingRequest(
      task: makeTask(), purpose: purpose, transaction: transaction, to: address, bytes: message.encoded(),
      socket: socket, sends: max(options.sends, 1), isUrgent: options.isUrgent, answerDelay: options.answerDelay)
    if isPossible {
      requests.add(request)
    } else {
      ended(request, .failure(startup == .stopped ? .closed : address.isReachable ? .busy : .timeout))
    }
    return request.task
  }

  // MARK: The end

  /// Reports the end of a request to its owner. Called once for each request, even if it was never sent.
  mutating func ended(_ request: PendingRequest, _ result: Result<DHTReply, DHTError>) {
    if case .failure(.timeout) = result { removeSilent(request) }
    switch request.purpose {
    case .caller: events.append(.requestEnded(request.task, result))
    case .query(let task): queryAnswered(task, request, result)
    case .commit(let task): commitAnswered(task, result)
    case .check(_, let afterHint): if afterHint { runningHintChecks -= 1 }
    case .replacement(let old, let new): replacementEnded(old: old, new: new)
    case .natTest: natTestAnswered(result)
    case .firewallCheck: firewallCheckAnswered(result)
    case .hint: break
    }
  }

  /// Lets the requests that are late be sent again, or end.
  mutating func expireRequests() {
    for late in requests.takeLate(at: now) {
      let request = late.request
      if request.purpose.isAnsweredByLivingNodes || request.purpose == .caller { healthMeter.missed() }
      if late.hasEnded {
        ended(request, .failure(.timeout))
      } else if !request.isSlow, case .query(let task) = request.purpose {
        querySlowed(task)
      }
    }
  }
}
