import CompactEncoding
import Registry
import RegistryClient
import RegistryNode
import TestSupport

/// A program that writes one name again and again, and waits for the signatures. When a node does not answer
/// in time, it gives the call up and asks `RetryPolicy` whether to repeat it at another one.
final class Caller {
  /// One call at one node. The description of its entry is its number.
  private final class Attempt: @unchecked Sendable {
    enum State { case sent, stored, signed }

    let isDeletion: Bool
    var state = State.sent
    var isGivenUp = false
    /// Whether the call was in the node's log when its caller gave up. It may then take effect at any time.
    var isInDoubt: Bool { isGivenUp && state == .stored }

    init(isDeletion: Bool) { self.isDeletion = isDeletion }
  }

  private unowned let world: World
  private var generator: SeededGenerator
  let name: String
  private var attempts: [Attempt] = []
  private var endTime: UInt64 = 0

  /// How long a node may take to store a write, and to have it signed, in microseconds.
  private static let patience: (store: UInt64, sign: UInt64) = (2_500_000, 10_000_000)

  init(_ name: String, _ world: World, _ generator: SeededGenerator) {
    self.name = name
    self.world = world
    self.generator = generator
  }

  func begin(until end: UInt64) {
    endTime = end
    next()
  }

  private func next() {
    let isDeletion = UInt64.random(in: 0..<4, using: &generator) == 0
    world.scheduler.after(UInt64.random(in: 0..<6_000_000, using: &generator)) { [self] in send(isDeletion) }
  }

  private func send(_ isDeletion: Bool) {
    guard world.scheduler.now < endTime else { return }
    guard let node = world.running.filter({ !$0.isRewound }).randomElement(using: &generator) else { return next() }
    let (attempt, number) = (Attempt(isDeletion: isDeletion), attempts.count)
    attempts.append(attempt)
    let entry = Entry(name: name, driveKey: Fixed32(), type: "model", description: "\(number)")
    var call = RegistryService.Call(
      caller: Fixed32(), method: isDeletion ? "delete-entry" : "put-entry",
      value: isDeletion ? EntryName(name).encoded() : entry.encoded())
    call.isAbandoned = { attempt.isGivenUp }
    var isAnswered = false
    node.post("is asked for \(name) \(number)") { [self, call] process in
      process.call(call) { [self] in
        attempt.state = .stored
        guard attempt.isGivenUp else { return }
        world.scheduler.after(0) { [name] in
          throw Violation("\(node.name) stores \(name) \(number), which its caller has given up")
        }
      } answered: { [self] length in
        guard length != nil else { return }
        isAnswered = true
        awaitSignatures(attempt, at: node)
      }
    }
    func giveUp() {
      guard !attempt.isGivenUp, attempt.state != .signed else { return }
      world.note("the caller gives up \(name) \(number)")
      attempt.isGivenUp = true
      let failure: RetryPolicy.Failure = isAnswered ? .answer(.notSigned) : .noAnswer
      let action = RetryPolicy.action(
        after: failure, Repeatability(call.method, call.value), millisecondsLeft: .max, hasUntriedServer: true)
      if action == .done { next() } else { send(isDeletion) }
    }
    world.scheduler.after(Self.patience.store) { if !isAnswered { giveUp() } }
    world.scheduler.after(Self.patience.sign, giveUp)
  }

  private func awaitSignatures(_ attempt: Attempt, at node: SimulatedNode) {
    guard !attempt.isGivenUp else { return }
    var call = RegistryService.Call(caller: Fixed32(), method: RegistryMethod.waitSigned, value: [])
    (call.state, call.isAbandoned) = (CallState(), { attempt.isGivenUp })
    node.post("is asked whether \(name) is signed", isRoutine: true) { [self, call] process in
      process.call(call) { [self] length in
        guard !attempt.isGivenUp, length != nil else { return }
        world.note("\(node.name) says that \(name) is signed")
        attempt.state = .signed
        next()
      }
    }
  }

  /// Throws unless the history of the name is what rpc-call(1) promises: each signed write once, in the caller's order,
  /// and nothing else but writes that were in doubt, none of them before a write that was signed earlier.
  ///
  /// - Parameter history: the changes, oldest first: the number of a put, or nil for a deletion.
  /// - Parameter isComplete: false when indexers were replaced by force, which drops what only they had signed.
  func check(_ history: [Int?], isComplete: Bool) throws {
    let puts = history.compactMap(\.self)
    func violation(_ text: String) -> Violation {
      Violation("\(name): \(text); its history is \(history.map { $0.map(String.init) ?? "deleted" })")
    }
    guard Set(puts).count == puts.count else { throw violation("a put took effect twice") }
    if let number = puts.first(where: { attempts[$0].state == .sent }) {
      throw violation("no node has stored \(number)")
    }
    guard isComplete else { return }
    let signed = attempts.indices.filter { attempts[$0].state == .signed }
    for number in signed where !attempts[number].isDeletion {
      guard let place = puts.firstIndex(of: number) else { throw violation("the signed put \(number) is missing") }
      if let later = puts[..<place].first(where: { $0 > number }) {
        throw violation("\(later) comes before \(number), which was signed before it was sent")
      }
    }
    // Only a write in doubt, or one after it, can undo the last signed one.
    guard let last = signed.last else { return }
    let others = attempts.indices.filter { attempts[$0].isInDoubt || $0 > last && attempts[$0].state == .stored }
    let possible = ([last] + others).map { attempts[$0].isDeletion ? nil : $0 }
    guard possible.contains(history.last ?? nil) else {
      throw violation("it does not end with the signed write \(last)")
    }
  }
}
