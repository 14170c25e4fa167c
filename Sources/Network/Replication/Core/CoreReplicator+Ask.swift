import ByteCoding
import Hypercore

extension CoreReplicator {
  /// Requests a block. The request stays open until the block is stored.
  ///
  /// - Parameter completion: called once, possibly before this method returns.
  @discardableResult
  public func get(
    _ index: UInt64, completion: @escaping (Result<Void, ReplicationError>) -> Void
  ) -> RequestToken {
    let wasDownloading = announcesDownloading
    let token = asks.makeToken(.get(index))
    if let error = refusal {
      finish(token) { completion(.failure(error)) }
    } else if index > maximumSafeInteger {
      finish(token) { completion(.failure(.outOfRange)) }
    } else {
      if asks.gets[index] == nil { asks.open.append(index) }
      asks.gets[index, default: []].append((token, completion))
      if !wasDownloading { downloadingChanged() }
    }
    runSoon()
    return token
  }

  /// Finds the block at a byte offset. The request stays open until the necessary tree nodes are stored.
  ///
  /// - Parameters:
  ///   - bytes: offset from the start of the log, without the padding of blocks.
  ///   - completion: called once with the block's index and the offset in the block, possibly before this method
  ///     returns.
  @discardableResult
  public func seek(
    bytes: UInt64, completion: @escaping (Result<(index: UInt64, offset: UInt64), ReplicationError>) -> Void
  ) -> RequestToken {
    let token = asks.makeToken(.seek)
    if let error = refusal {
      finish(token) { completion(.failure(error)) }
    } else if bytes > maximumSafeInteger {
      finish(token) { completion(.failure(.outOfRange)) }
    } else {
      asks.seeks.append(Asks.Seek(token: token, bytes: bytes, completion: completion))
    }
    runSoon()
    return token
  }

  /// Looks for a newer head until every peer has answered that it has none.
  ///
  /// This does not wait for peers that are still connecting: call it after they have opened the log.
  ///
  /// - Parameter completion: called once with whether length or fork changed, possibly before this method returns.
  @discardableResult
  public func update(completion: @escaping (Bool) -> Void) -> RequestToken {
    let token = asks.makeToken(.update)
    if refusal != nil {
      finish(token) { completion(false) }
    } else {
      asks.updates.append(
        Asks.Update(token: token, length: state.length, fork: state.fork, completion: completion))
    }
    runSoon()
    return token
  }

  /// Cancels a request. Its completion gets ``ReplicationError/cancelled``, or false for an update.
  public func cancel(_ token: RequestToken) {
    switch asks.kinds[token] {
    case .get(let index)?:
      guard var askers = asks.gets[index] else { break }
      for asker in askers where asker.token == token { finish(token) { asker.completion(.failure(.cancelled)) } }
      askers.removeAll { $0.token == token }
      asks.gets[index] = askers.isEmpty ? nil : askers
      if askers.isEmpty { withdraw(index) }
    case .seek?:
      for seek in asks.seeks where seek.token == token { finish(token) { seek.completion(.failure(.cancelled)) } }
      asks.seeks.removeAll { $0.token == token }
    case .update?:
      for update in asks.updates where update.token == token { finish(token) { update.completion(false) } }
      asks.updates.removeAll { $0.token == token }
    case nil: break
    }
    runSoon()
  }

  /// Why new requests fail at the moment.
  private var refusal: ReplicationError? {
    if isClosed { return .closed }
    if state.isFrozen { return .frozen }
    return asks.kinds.count > Asks.limit ? .tooManyRequests(limit: Asks.limit) : nil
  }

  private func finish(_ token: RequestToken, _ completion: @escaping () -> Void) {
    asks.kinds[token] = nil
    completions.append(completion)
  }

  /// Cancels the requests to peers for a block that the application no longer needs, unless the download policy
  /// wants it.
  private func withdraw(_ index: UInt64) {
    asks.open.removeAll { $0 == index }
    guard !policyWants(index) else { return }
    for peer in peers {
      for entry in peer.withdraw(index) { released(entry, by: peer, isRefusal: false) }
    }
  }

  /// Completes the requests for a block that was stored.
  func finished(_ index: UInt64) {
    guard !asks.gets.isEmpty, let askers = asks.gets.removeValue(forKey: index) else { return }
    for asker in askers { finish(asker.token) { asker.completion(.success(())) } }
  }

  /// Completes all requests that the current state can answer.
  func settleAsks() {
    guard !asks.isEmpty else { return }
    do {
      try log.context.read {
        for index in sawForeignChange ? asks.gets.keys.sorted() : asks.open where try local.contains(index) {
          finished(index)
        }
        sawForeignChange = false
        let gets = asks.gets
        asks.open.removeAll { gets[$0] == nil }
        var open: [Asks.Seek] = []
        for seek in asks.seeks {
          if case .found(let index, let offset) = try log.seekResult(bytes: seek.bytes) {
            finish(seek.token) { seek.completion(.success((index, offset))) }
          } else {
            open.append(seek)
          }
        }
        asks.seeks = open
      }
    } catch {
      storeFailed(error)
    }
    var open: [Asks.Update] = []
    for update in asks.updates {
      let hasChanged = update.length != state.length || update.fork != state.fork
      if hasChanged || isUpToDate {
        finish(update.token) { update.completion(hasChanged) }
      } else {
        open.append(update)
      }
    }
    asks.updates = open
  }

  /// Whether no peer has, or may have, a newer head (docs/reference/formats/wire.md §8.8).
  private var isUpToDate: Bool {
    guard upgrade == nil, reorg == nil else { return false }
    if peers.contains(where: { !$0.isOpen }) && peers.count(where: \.isActive) < 3 { return false }
    for peer in peers where peer.isActive && peer.pause == nil {
      guard peer.hasSynced else { return false }
      if settings.followsForks && peer.remote.fork > max(state.fork, peer.unprovenFork) && peer.remote.length > 0 {
        return false
      }
      guard peer.remote.fork == state.fork, peer.remote.length > state.length else { continue }
      if state.length == 0 || peer.remote.canUpgrade || peer.remote.remoteLength != state.length { return false }
      // A head that the peer cannot prove from our length is a newer head all the same.
      if state.knowsManifest, offersUnconnected(peer) { return false }
    }
    return true
  }

  func failAll(_ error: ReplicationError) {
    for (_, askers) in asks.gets.sorted(by: { $0.key < $1.key }) {
      for asker in askers { completions.append { asker.completion(.failure(error)) } }
    }
    for seek in asks.seeks { completions.append { seek.completion(.failure(error)) } }
    for update in asks.updates { completions.append { update.completion(false) } }
    asks.removeAll()
  }
}
