import Autobase
import CompactEncoding
import Corestore
import HTTP
import Hypercore
import HypercoreCrypto
import JSON
import Registry
import RegistryHTTP
import RegistryNode
import Testing

/// A node in memory that is asked through a ``Router``, as the server does it.
final class Site {
  static let writer = "w".repeated(16)
  static let administrator = "a".repeated(16)
  static let drive = KeyIdentifier.encode(Blake2b.hash([1]))

  final class Observer: NodeObserver, @unchecked Sendable {
    let node: RegistryNode
    var figures = NodeFigures()
    var waits: [NodeWait] = []

    init(_ node: RegistryNode) { self.node = node }

    func status() throws -> NodeStatus { try NodeStatus(node, live: nil, others: waits) }
  }

  let service: RegistryService
  let observer: Observer
  var router: Router
  /// How often the index has been asked.
  var workCount = 0
  /// How often the node has been asked.
  var turnCount = 0

  init(isOpen: Bool = true, address: String? = nil) throws {
    let node = try RegistryNode(Corestore.inMemory(primaryKey: Fixed32()))
    service = RegistryService(node, rights: RegistryRights(unnamedWriters: .none))
    service.describe = { Array("{\"viewLength\":1}".utf8) }
    observer = Observer(node)
    let lines = try ["write \(Self.writer)", "admin \(Self.administrator)", "read \("r".repeated(16))"].compactMap {
      try RightsLine($0, hasKeys: false)
    }
    var access = Access(isOpen: isOpen, address: try address.map { try PublicAddress($0) })
    access.permits = { PermissionTable(RegistryRights(unnamedWriters: .none), lines) }
    router = Router(access: access, observer: observer, commands: ["echo"])
  }

  /// Follows the steps of a request to the answer.
  func send(
    _ method: String, _ target: String, _ body: String = "", token: String? = nil, with fields: HTTPFields = [:]
  ) throws -> HTTPResponse {
    var request = HTTPRequest(method, target, fields, body: Array(body.utf8))
    if let token { request.fields["Authorization"] = "Bearer \(token)" }
    var step = router.step(for: request)
    while true {
      switch step {
      case .answer(let response): return router.complete(response, for: request)
      case .run(_, let value): return HTTPResponse(.ok, body: value)
      case .ask(let call, let next):
        turnCount += 1
        step = next(try #require(service.respond(to: [call]).first))
      case .work(let work, let otherwise):
        workCount += 1
        step = work().map { .answer($0) } ?? otherwise
      case .follow: return Router.eventStream
      case .askPeers(let answer): return answer([])
      case .draw: return NodeGraph.response(service.node, names: [service.node.base.key: "<founder>"])
      }
    }
  }

  func put(_ name: String, type: String = "text", owner: String? = nil, description: String? = nil) throws {
    let key = try KeyIdentifier.decode(Self.drive)
    let entry = Entry(name: name, driveKey: key, type: type, description: description, owner: owner)
    try service.node.base.append(RegistryOperation.putEntry(entry).encoded())
  }

  /// The number of operations that the node has written.
  var operationCount: UInt64 { service.node.base.local?.length ?? 0 }

  /// The names in an answer to `/entries`.
  func names(_ query: String) throws -> [String] {
    let response = try send("GET", "/entries" + query)
    try #require(response.status == .ok, "\(response.text)")
    return response.json["entries"]?.array?.compactMap { $0["name"]?.string } ?? []
  }
}

extension HTTPResponse {
  var text: String { String(decoding: body, as: UTF8.self) }
  var json: JSON { (try? JSON(parsing: body)) ?? .null }
  var code: String? { json["code"]?.string }
}

extension String {
  func repeated(_ count: Int) -> String { String(repeating: self, count: count) }
}
