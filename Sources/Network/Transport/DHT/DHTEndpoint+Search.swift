public import ByteCoding
internal import NIOCore

extension DHTEndpoint {
  /// Looks for the peers of a topic once.
  ///
  /// - Returns: their keys, in the order in which they were found; empty when no peer has announced the topic.
  public func peers(ofTopic topic: Fixed32, timeoutMilliseconds: UInt64) async -> Result<[Fixed32], DHTFailure> {
    let done = eventLoop.makePromise(of: Result<[Fixed32], DHTFailure>.self)
    eventLoop.execute { [self] in
      var found: [Fixed32] = []
      var isOver = false
      func end(_ result: Result<[Fixed32], DHTFailure>) {
        guard !isOver else { return }
        isOver = true
        leave(topic)
        done.succeed(result)
      }
      join(topic, onPeer: { found.append($0) }) { result in end(result.map { _ in found }) }
      eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(Int64(clamping: min(timeoutMilliseconds, 1 << 40)))) {
        end(found.isEmpty ? .failure(.noNodes) : .success(found))
      }
    }
    return (try? await done.futureResult.get()) ?? .failure(.noNodes)
  }
}
