import HTTP
import HubProtocol
import Registry

@testable import RegistryHTTP

/// Each kind of route that a node's HTTP server has, with requests for it.
///
/// No switch in this file may get a `default`. Then a new route does not compile until it has a kind and a request, with
/// which ``LimitedTokenTests`` checks that the route shows nothing of another team.
enum RouteKind: CaseIterable {
  // The hub's routes for one model.
  case information, tree, paths, refs, commits, versions, changedFiles, card, file, link, manifest, blob, discussions
  case modelPage, checkRight, preupload, offerFiles, xetToken, xetDownload, commit, makeTag, makeBranch, deleteRef
  case describeRollback, rollBack, squash, duplicate, offerCopies
  // The hub's other routes, with those last that take a model away.
  case modelList, summaries, tags, trash, whoAmI, checkCard, create, largeFile, xorb, shard, unknown, undelete, move,
    delete
  // The node's own routes.
  case page, ready, schema, list, record, history, drive, changes, status, conflicts, peers, health, metrics, graph
  case call, outcome, openAPI, repair

  /// Requests in the form `METHOD TARGET [BODY]`. `NAME` stands for a model, `HASH` for the SHA-256 of a file, and
  /// `DRIVE` for the key of a drive. The caller may write `nlp/own`.
  var requests: [String] {
    let model = "/api/models/NAME"
    return switch self {
    case .information: ["GET \(model)", "GET \(model)/revision/v1?blobs=true", "GET \(model)/revision/none"]
    case .tree: ["GET \(model)/tree/main?recursive=true&expand=true"]
    case .paths: [#"POST \#(model)/paths-info/main {"paths":["weights.gguf"]}"#]
    case .refs: ["GET \(model)/refs"]
    case .commits: ["GET \(model)/commits/main"]
    case .versions: ["GET \(model)/versions"]
    case .changedFiles: ["GET \(model)/changes/main"]
    case .card: ["GET \(model)/card/main"]
    case .file: ["GET /NAME/resolve/main/weights.gguf", "HEAD /NAME/resolve/v1/README.md", "GET /NAME/raw/v1/none"]
    case .link: ["GET \(model)/link/main/weights.gguf"]
    case .manifest: ["GET /v2/NAME/manifests/latest"]
    case .blob: ["GET /v2/NAME/blobs/sha256:HASH"]
    case .discussions: ["GET \(model)/discussions"]
    case .modelPage: ["GET /NAME/tree/main"]
    case .checkRight: ["GET \(model)/auth-check", "GET \(model)/auth-check/write"]
    case .preupload: [#"POST \#(model)/preupload/main {"files":[{"path":"weights.gguf","size":99999999}]}"#]
    case .offerFiles:
      [#"POST /NAME.git/info/lfs/objects/batch {"operation":"upload","objects":[{"oid":"HASH","size":1}]}"#]
    case .xetToken: ["GET \(model)/xet-write-token/main"]
    case .xetDownload: ["GET \(model)/xet-read-token/main"]
    case .commit:
      [
        #"POST \#(model)/commit/main {"key":"header","value":{"summary":"more"}}"# + "\n"
          + #"{"key":"lfsFile","value":{"path":"taken","algo":"sha256","oid":"HASH"}}"#
      ]
    case .makeTag: [#"POST \#(model)/tag/main {"tag":"v2"}"#]
    case .makeBranch: ["POST \(model)/branch/next {}"]
    case .describeRollback: ["GET \(model)/rollback/main"]
    case .rollBack: ["POST \(model)/rollback/main {}"]
    case .deleteRef: ["DELETE \(model)/tag/v1"]
    case .squash: ["POST \(model)/super-squash/main {}"]
    case .duplicate: [#"POST \#(model)/duplicate {"repository":"nlp/copy"}"#]
    case .offerCopies: [#"POST \#(model)/lfs-files/duplicate {"files":[{"sha256":"HASH"}]}"#]
    case .modelList:
      [
        "", "?limit=1", "?expand=branches", "?full=true&cardData=true", "?sort=lastModified&limit=1", "?author=vision",
        "?search=NAME",
      ]
      .flatMap { ["GET /api/models" + $0, "GET /api/datasets" + $0] }
    case .summaries: ["GET /api/summaries?name=NAME"]
    case .tags: ["GET /api/tags"]
    case .trash: ["GET /api/trash", "GET /api/trash?name=NAME", "GET /api/trash?name=NAME&revision=v1"]
    case .whoAmI: ["GET /api/whoami-v2"]
    case .checkCard: ["POST /api/validate-yaml {}"]
    case .create: [#"POST /api/repos/create {"name":"NAME","private":true}"#]
    case .largeFile: ["PUT /api/lfs/HASH other bytes"]
    case .xorb: ["POST /api/xet/HASH/v1/xorbs/default/HASH other bytes"]
    case .shard: ["POST /api/xet/HASH/v1/shards other bytes"]
    case .unknown: ["GET /api/spaces/NAME"]
    case .undelete:
      [
        #"POST /api/repos/undelete {"name":"NAME"}"#, #"POST /api/repos/undelete {"name":"NAME","toRepo":"nlp/back"}"#,
        #"POST /api/repos/undelete {"name":"nlp/own","toRepo":"NAME"}"#,
      ]
    case .move:
      [
        #"POST /api/repos/move {"fromRepo":"nlp/own","toRepo":"NAME"}"#,
        #"POST /api/repos/move {"fromRepo":"NAME","toRepo":"nlp/moved"}"#,
      ]
    case .delete: [#"DELETE /api/repos/delete {"name":"NAME"}"#]
    case .page: ["GET /"]
    case .ready: ["GET /ready", "GET /ready?replicas"]
    case .schema: ["GET /schema"]
    case .openAPI: ["GET /openapi.json"]
    case .list: ["GET /entries", "GET /entries?search=NAME", "GET /@registry/entry"]
    case .record:
      ["GET /entries/NAME", #"PUT /entries/NAME {"driveKey":"DRIVE","type":"text"}"#, "DELETE /entries/NAME"]
    case .history: ["GET /entries/NAME/history?versions"]
    case .drive: ["GET /drives/DRIVE"]
    case .changes: ["GET /changes?versions"]
    case .status: ["GET /status"]
    case .conflicts: ["GET /status/conflicts", "GET /conflicts"]
    case .repair: ["POST /status/conflicts/repair"]
    case .peers: ["GET /peers"]
    case .health: ["GET /health"]
    case .metrics: ["GET /metrics"]
    case .graph: ["GET /graph"]
    case .call:
      ["POST /calls/list-entries {}", #"POST /calls/get-entry {"name":"NAME"}"#, #"POST /write {"changes":[]}"#]
    case .outcome: ["GET /outcome/DRIVE/1"]
    }
  }

  /// Whether the route is one of the node's own, and refuses a stranger.
  var isClosedToLimitedTokens: Bool { Self.allCases.drop { $0 != .schema }.contains(self) }

  /// The kind of a request, by the server's own parsers; nil if the server has no such route.
  init?(_ method: String, _ target: String, in definition: Definition) throws {
    let text = try RequestTarget(target).path
    if case let routes = HubRoute.meanings(method, text.split(separator: "/").map(String.init)), !routes.isEmpty {
      self.init(HubRoute.likeliest(of: routes))
    } else if let path = Path(text), let resource = try Resource(own: path) ?? Resource(path, in: definition) {
      self.init(resource)
    } else {
      return nil
    }
  }

  private init(_ route: HubRoute) {
    self =
      switch route {
      case .model(_, let action): Self(action)
      case .list: .modelList
      case .summaries: .summaries
      case .tags: .tags
      case .trash: .trash
      case .whoAmI: .whoAmI
      case .checkCard: .checkCard
      case .create: .create
      case .delete: .delete
      case .move: .move
      case .undelete: .undelete
      case .largeFile: .largeFile
      case .xorb: .xorb
      case .shard: .shard
      case .unknown: .unknown
      }
  }

  private init(_ action: HubRoute.Action) {
    self =
      switch action {
      case .information: .information
      case .tree: .tree
      case .paths: .paths
      case .refs: .refs
      case .commits: .commits
      case .versions: .versions
      case .changes: .changedFiles
      case .card: .card
      case .file: .file
      case .link: .link
      case .manifest: .manifest
      case .blob: .blob
      case .discussions: .discussions
      case .page: .modelPage
      case .checkRight: .checkRight
      case .preupload: .preupload
      case .offerFiles: .offerFiles
      case .xetToken: .xetToken
      case .xetDownload: .xetDownload
      case .commit: .commit
      case .makeTag: .makeTag
      case .makeBranch: .makeBranch
      case .describeRollback: .describeRollback
      case .rollBack: .rollBack
      case .deleteRef: .deleteRef
      case .squash: .squash
      case .duplicate: .duplicate
      case .offerCopies: .offerCopies
      }
  }

  private init(_ resource: Resource) {
    self =
      switch resource {
      case .page: .page
      case .schema: .schema
      case .openAPI: .openAPI
      case .list: .list
      case .record: .record
      case .history: .history
      case .drive: .drive
      case .changes: .changes
      case .status: .status
      case .conflicts: .conflicts
      case .repair: .repair
      case .peers: .peers
      case .health: .health
      case .ready: .ready
      case .metrics: .metrics
      case .graph: .graph
      case .call: .call
      case .outcome: .outcome
      }
  }
}
