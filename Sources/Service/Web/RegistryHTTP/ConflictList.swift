import Autobase
import ByteCoding
import Conflicts
import Corestore
import GraphDrawing
import HTTP
import HypercoreCrypto
import RegistryNode

/// `GET /status/conflicts`.
struct ConflictList {
  static let parameters = ["kind", "since", "limit", "open", "requests", "id"]

  private let selection: ConflictSelection
  private let choice: ConflictChoice
  private let wantsRequests: Bool
  private let limit: Int

  init(_ query: Parameters) throws(Refusal) {
    let kind = query["kind"].flatMap(ConflictKind.init)
    let since = query["since"].flatMap { ConflictPosition($0) }
    selection = ConflictSelection(kind: kind, since: since, isOpen: try query.flag("open"))
    wantsRequests = try query.flag("requests")
    limit = try query.limit()
    choice = try ConflictChoice(query)
    if choice.namesConflicts, !wantsRequests { throw .badRequest("the parameter \"id\" works only with \"requests\"") }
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
      let labels = StoredNodeNames.distinct(try StoredNodeNames.all(of: node))
      let names = NodeNames(try node.base.writers(), labels: labels) { KeyIdentifier.encode($0) }
      return .more(
        try .readingOrder(of: node, otherwise: .answer(Refusal(RegistryFailure.abandoned).response)) { order in
          if wantsRequests { return .json(try index.requests(in: order, selection, choice, limit: limit)) }
          return .json(try index.list(in: order, selection, limit: limit) { names($0) })
        })
    }
  }
}

extension Step {
  /// Reads the node's signed order on another thread, with another connection to the store.
  ///
  /// - Parameter otherwise: the next step if `body` gives no response.
  static func readingOrder(
    of node: RegistryNode, otherwise: Step, _ body: @escaping @Sendable (StoredSignedOrder) throws -> HTTPResponse?
  ) throws -> Step {
    let extent = try node.base.reading { try StoredSignedOrder.Extent(node.base) }
    @Sendable func response(_ store: () throws -> Corestore) -> HTTPResponse? {
      do { return try body(StoredSignedOrder(store(), extent)) } catch let failure as ConflictChoice.Failure {
        return (failure.isMalformed ? .badRequest("\(failure)") : Refusal(.notFound, "NOT_FOUND", "\(failure)"))
          .response
      } catch {
        return Refusal(.unavailable, RegistryFailure.storeError, "\(error)").response
      }
    }
    guard let directory = node.directory else { return response { node.store }.map(Step.answer) ?? otherwise }
    return .work(
      { response { try Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true)) } },
      otherwise: otherwise)
  }
}

extension ConflictChoice {
  /// Reads the parameters `id` and `collection`, each a list with commas.
  init(_ query: Parameters) throws(Refusal) {
    func list(_ name: String) -> [String] { (query[name] ?? "").split(separator: ",").map(String.init) }
    // An unset variable in a script must not select all conflicts.
    if let name = ["id", "collection"].first(where: { query.has($0) && list($0).isEmpty }) {
      throw .badRequest("the parameter \"\(name)\" is empty")
    }
    do { try self.init(ids: list("id"), collections: list("collection")) } catch { throw .badRequest("\(error)") }
  }
}
