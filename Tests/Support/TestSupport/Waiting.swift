import Glibc

/// How long a test waits for an event. It is far more than any event needs, so that only a fault reaches it.
public let patience = Duration.seconds(120)

/// Asks again and again until the condition holds.
///
/// - Parameter event: what the test waits for, for the error after ``patience``.
public func eventually(
  _ event: String, file: String = #fileID, line: Int = #line, _ condition: () throws -> Bool
) throws {
  var pauses = Pauses(event: "\(file):\(line): \(event)")
  while try !condition() { usleep(try pauses.next()) }
}

/// The same in an asynchronous test, where other tasks must go on meanwhile.
///
/// A plain `swift test` starts all tests at once, and most of them keep their thread to their end. So after each `await`,
/// a task stands in line behind them, for minutes. That time says nothing about the event, so a try counts as a second at most.
public func eventually(
  _ event: String, file: String = #fileID, line: Int = #line, _ condition: () async throws -> Bool
) async throws {
  var pauses = Pauses(event: "\(file):\(line): \(event)", longestTry: .seconds(1))
  while try await !condition() { try await Task.sleep(for: .microseconds(pauses.next())) }
}

/// Pauses that grow, so that a long wait leaves the processor to the programs that it waits for.
private struct Pauses {
  let event: String
  var longestTry = patience
  var left = patience
  var last = ContinuousClock.now
  var microseconds: UInt32 = 1_000

  mutating func next() throws -> UInt32 {
    let now = ContinuousClock.now
    (left, last) = (left - min(now - last, longestTry), now)
    guard left > .zero else { throw CommandError("\(event): not within \(patience)") }
    microseconds = min(microseconds * 5 / 4, 100_000)
    return microseconds
  }
}
