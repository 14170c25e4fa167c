import HubProtocol
import Models
import RegistryCalls
import RegistryClient
import RegistryNode

extension StoreReaderPool {
  /// What a limited token is told in place of an error that describes the cluster; nil if the error itself may be told.
  ///
  /// A node's own words can name members, their keys and addresses, and the models of any team.
  func errorForLimitedToken(insteadOf error: any Error) -> HubError? {
    func plain(_ text: String) -> HubError {
      HubError(problem(error).status, text + "; the operator can get details from `registry-admin status`")
    }
    switch error {
    case ModelFailure.earlierChangeUnsigned: return problem(ModelFailure.earlierChangeUnsigned(waits: []))
    case ModelFailure.unconfirmed: return problem(ModelFailure.unconfirmed(waits: []))
    case ModelFailure.unsigned(let change, _, _):
      return problem(ModelFailure.unsigned(change: change, silence: nil, waits: []))
    case ModelFailure.stalled(let name, .copies(let reply, _), _):
      return plain(
        "the files of \(name) were copied to only \(reply.holders.count) of the "
          + "\(reply.needed) required nodes, so the model was not changed")
    case ModelFailure.stalled(let name, _, let isNew):
      return problem(ModelFailure.stalled(name, .signatures(waits: []), isNew: isNew))
    case is NodeClient.NoAnswer: return plain("the node does not answer")
    case let refusal as NodeClient.Refusal:
      switch refusal.code {
      // These reasons describe only the request.
      case .notAuthorized, .badRequest, .badEntry, .tooLarge, .noSuchEntry, .noDrives: return nil
      case .tooFewReplicas:
        return plain(
          "a version cannot be copied to the required number of nodes, because too "
            + "few members are configured to keep the files of models")
      case .noMajority: return problem(ModelFailure.unconfirmed(waits: []))
      default: return plain("the node refuses the request with \(refusal.code?.rawValue ?? "an unknown code")")
      }
    default: return nil
    }
  }
}
