import Autobase
import JSON
import Registry

/// Answers the writes of one committed batch that have the consistency `current`.
///
/// A caller that takes a ``MarkedReply`` hears at once that its write is stored, and then asks for the outcome. So it knows the
/// ticket even if this node is lost meanwhile. Any other caller has only one answer, which is held back.
struct StoredWriteAnswers {
  struct Write {
    let ticket: Ticket
    /// Whether the common order can refuse the write, or change its reply.
    let mayBeRefused: Bool
    let isRefusedHere: Bool
  }

  private let service: RegistryService
  /// The only indexer signs a batch in the commit that stores it.
  private lazy var isSigned =
    service.node.isOnlyIndexer
    && (try? service.node.base.reading { try CallState().confirmsWrites(at: service.node) }) == true
  private lazy var lacksMajority = service.quorum?.isLost == true

  init(_ service: RegistryService) { self.service = service }

  mutating func outcome(of call: RegistryService.Call, _ reply: [UInt8]) -> Outcome {
    guard let state = call.state else { return .reply(reply) }
    if !service.awaited.isEmpty, lacksMajority { service.awaited.giveUp(on: call) }
    guard call.options.isStated else {
      // A ticket already tells its caller that the write is not final.
      guard reply.isEmpty, !isSigned, !lacksMajority else { return .reply(reply) }
      let isFinal = try? service.node.base.reading { try state.isSigned(by: service.node) }
      return isFinal == false ? .suspended(.plainSuccess) : .reply(reply)
    }
    guard let write = state.placedWrite.take() else { return .reply(reply) }
    if isSigned, let final = finalOutcome(of: write) { return final }
    state.standing = lacksMajority ? .unconfirmed : write.mayBeRefused ? .undecided : .unsigned
    (state.undecided, state.expectsRefusal) = (write.ticket, write.isRefusedHere)
    return .reply(Expectation(write.ticket, isRefused: write.isRefusedHere, isReplay: false).json.utf8())
  }

  /// Nil if the outcome cannot be read now. The caller then asks for it.
  private func finalOutcome(of write: Write) -> Outcome? {
    guard write.mayBeRefused else { return .reply([]) }
    do {
      let decision = try service.node.base.reading { try service.decision(about: write.ticket, for: CallState()) }
      return .reply(Decision(decision)?.bytes ?? [])
    } catch let refusal as WriteRefusal {
      return Outcome(refusal)
    } catch {
      return nil
    }
  }
}
