import Conflicts
import HTTP
import JSON
import Registry
import RegistryNode
import Synchronization

/// `POST /status/conflicts/repair`, which does what `registry-admin repair` does.
struct ConflictRepair {
  static let parameters = ["id", "collection", "dismiss", "dryRun"]

  /// Takes the plan from the thread that makes it to the event loop.
  private final class Handover: Sendable { let plan = Mutex(RepairPlan?.none) }

  private let choice: ConflictChoice
  private let (dismisses, isDryRun): (Bool, Bool)

  init(_ query: Parameters, _ request: HTTPRequest) throws(Refusal) {
    // A selection in the body would go unnoticed, and all conflicts would be repaired.
    guard request.body.isEmpty else {
      throw .badRequest("this route takes no body, only the parameters \(Self.parameters.joined(separator: ", "))")
    }
    (choice, dismisses, isDryRun) = try (ConflictChoice(query), query.flag("dismiss"), query.flag("dryRun"))
  }

  func step(_ index: ConflictIndex) -> Step {
    let (state, handover) = (CallState(), Handover())
    return Step.look("http-repair", state: state) { service in
      guard state.standing == .final else {
        throw Refusal(
          .refused(
            "Nothing was changed: a majority of the indexers has not confirmed that the node is up to date", .noMajority
          ))
      }
      let sending = Step.look("http-repair") { _ in
        guard let plan = handover.plan.withLock({ $0.take() }) else { throw Refusal(RegistryFailure.abandoned) }
        return .more(Run(plan).send(from: 0))
      }
      return .more(
        try .readingOrder(of: service.node, otherwise: sending) { order in
          let plan = try index.plan(in: order, choice, dismisses: dismisses)
          guard !isDryRun else { return RepairResult(plan, isDryRun: true).response }
          handover.plan.withLock { $0 = plan }
          return nil
        })
    }.reading(.current)
  }

  /// Stores the requests one after the other, and then awaits their outcomes.
  private final class Run {
    private var result: RepairResult
    private var tickets: [(number: Int, ticket: Ticket)] = []

    init(_ plan: RepairPlan) { result = RepairResult(plan, isDryRun: false) }

    func send(from number: Int) -> Step {
      guard number < result.plan.requests.count else { return awaitOutcome(from: 0) }
      var call = RegistryService.Call(
        right: .write, method: DatabaseMethod.write.name, value: result.plan.requests[number].request.utf8())
      call.options = CallOptions(.settled)
      return .ask(call) { [self] reply in
        .continuing {
          if try holds(number, reply) { tickets.append((number, try Ticket(JSON(parsing: reply.refusing())))) }
          return send(from: number + 1)
        }
      }
    }

    private func awaitOutcome(from index: Int) -> Step {
      guard index < tickets.count else {
        return .answer(result.response)
      }
      return .ask(WriteAnswer.outcome(of: tickets[index].ticket)) { [self] reply in
        .continuing {
          _ = try holds(tickets[index].number, reply)
          return awaitOutcome(from: index + 1)
        }
      }
    }

    /// Notes the refusal of one request. Any other failure ends the run, which the client can safely repeat.
    private func holds(_ number: Int, _ reply: Result<[UInt8], RegistryFailure>) throws(Refusal) -> Bool {
      guard case .failure(let failure) = reply else { return true }
      guard FailureCode(failure.code)?.refusesOneRepair == true else { throw Refusal(failure) }
      result.note(refusal: "\(failure)", of: number)
      return false
    }
  }
}

extension RepairResult {
  fileprivate var response: HTTPResponse {
    .json(json, !plan.isComplete ? .unavailable : failures.isEmpty ? .ok : .conflict)
  }
}
