import Autobase
import ByteCoding
import Conflicts
import Corestore
import GraphDrawing
import HTTP
import HypercoreCrypto
import RegistryNode

/// `GET /conflicts`. The values are read from the logs on another thread, with another connection to the store.
struct ConflictList {
  static let parameters = ["kind", "since", "limit", "open", "requests"]

  private let selection: ConflictSelection
  private let wantsRequests: Bool
  private let limit: Int

  init(_ query: Parameters) throws(Refusal) {
    let kind = query["kind"].flatMap(ConflictKind.init)
    let since = query["since"].flatMap { ConflictPosition($0) }
    selection = ConflictSelection(kind: kind, since: since, isOpen: try query.flag("open"))
    wantsRequests = try query.flag("requests")
    limit = try query.limit()
    if kind == nil, let text = query["kind"] {
      throw .badRequest("the parameter \"kind\" must be \"refused\" or \"replaced\", not \(text)")
    }
    if since == nil, let text = query["since"] {
      throw .badRequest("the parameter \"since\" must be the position of a conflict, not \(text)")
    }
  }

  func step(_ index: ConflictIndex) -> Step {
    .look("http-conflicts") { service in
      let node = service.node
      let extent = try node.base.reading { try StoredSignedOrder.Extent(node.base) }
      let labels = StoredNodeNames.distinct(try StoredNodeNames.all(of: node))
      let names = NodeNames(try node.base.writers(), labels: labels) { KeyIdentifier.encode($0) }
      @Sendable func response(_ store: () throws -> Corestore) -> HTTPResponse {
        do {
          let order = try StoredSignedOrder(store(), extent)
          if wantsRequests { return .json(try index.requests(in: order, selection, limit: limit)) }
          return .json(try index.list(in: order, selection, limit: limit) { names($0) })
        } catch {
          return Refusal(.unavailable, RegistryFailure.storeError, "\(error)").response
        }
      }
      guard let directory = node.directory else { return .done(response { node.store }) }
      return .more(
        .work(
          { response { try Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true)) } },
          otherwise: .answer(Refusal(RegistryFailure.abandoned).response)))
    }
  }
}
