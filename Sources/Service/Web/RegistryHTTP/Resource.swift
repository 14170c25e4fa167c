import HTTP
import Registry

/// What a path names.
///
/// The first segment decides. A collection is always at its full name, `/@shop/order`, since no path of the node begins
/// like that. It is also at its name alone, unless the node has that path.
enum Resource {
  case page
  case schema
  case openAPI
  case list(RecordForm)
  /// With a text for each field of the key.
  case record(RecordForm, [String])
  case history(RecordForm, [String])
  case drive(String)
  case changes
  case status
  case conflicts
  case repair
  case peers
  case health
  case ready
  case metrics
  case graph
  case call(String)
  case outcome(writer: String, length: String)

  /// The paths of one segment that every node has.
  private static let plain: KeyValuePairs<String, Resource> = [
    "": .page, "schema": .schema, "write": .call(DatabaseMethod.write.name), "changes": .changes, "status": .status,
    "peers": .peers, "health": .health, "ready": .ready, "metrics": .metrics, "graph": .graph,
    // No collection has a dot in its name.
    "openapi.json": .openAPI,
  ]

  /// Whether every node has paths with this first segment.
  static func isOwn(_ name: String) -> Bool {
    name == "calls" || name == "outcome" || plain.contains { $0.key == name }
  }

  /// Finds a resource that every node has.
  init?(own path: Path) throws(RequestTarget.Failure) {
    if path.first == "calls", !path.rest.isEmpty {
      self = .call(try path.text(of: path.rest))
    } else if path.first == "outcome", path.rest.count == 2 {
      self = .outcome(writer: path.rest[0], length: path.rest[1])
    } else if path.first == "status", path.rest == ["conflicts"] {
      self = .conflicts
    } else if path.first == "status", path.rest == ["conflicts", "repair"] {
      self = .repair
    } else if path.rest.isEmpty, let found = Self.plain.first(where: { $0.key == path.first }) {
      self = found.value
    } else {
      return nil
    }
  }

  /// Finds a resource that follows from a definition.
  init?(_ path: Path, in definition: Definition) throws(RequestTarget.Failure) {
    if definition.isRegistry, let found = try EntryPaths.resource(path, in: definition) {
      self = found
      return
    }
    let nameCount = try path.text(of: [path.first]).hasPrefix("@") ? 1 : 0
    let name = try path.text(of: [path.first] + path.rest.prefix(nameCount))
    guard let collection = definition.collection(name) else {
      // A collection of this name keeps its route.
      guard name == "conflicts", path.rest.isEmpty else { return nil }
      self = .conflicts
      return
    }
    let form = RecordForm(collection: collection, path: "/" + name)
    let rest = Array(path.rest.dropFirst(nameCount))
    var key: [String] = []
    for segment in rest.prefix(collection.key.count) {
      // Clients take the segments . and .. for folders, in any spelling.
      key.append(segment == "=." || segment == "=.." ? String(segment.dropFirst()) : try path.text(of: [segment]))
    }
    switch rest.count - collection.key.count {
    case _ where rest.isEmpty || rest == [""]: self = .list(form)
    case 0: self = .record(form, key)
    case 1 where rest.last == "history": self = .history(form, key)
    default: return nil
    }
  }

  /// All paths, for people.
  static func paths(of definition: Definition?) -> [String] {
    let ofCollections = (definition?.collections ?? []).filter { !$0.isEntries }.flatMap { collection in
      let list = "/" + (isOwn(collection.name) ? collection.fullName : collection.name)
      let record = ([list] + collection.key.map { $0.path.uppercased() }).joined(separator: "/")
      return [list, record, record + "/history"]
    }
    let own =
      plain.map { "/" + $0.key } + [
        "/status/conflicts", "/status/conflicts/repair", "/outcome/WRITER/LENGTH", "/calls/METHOD",
      ]
    return (definition?.isRegistry == true ? EntryPaths.paths : []) + ofCollections + own
  }

  /// The methods that the resource has. `HEAD` comes with `GET`.
  var methods: [String] {
    switch self {
    case .record: ["GET", "HEAD", "PUT", "PATCH", "DELETE", "OPTIONS"]
    case .list(let form) where form.collection.fillsKey: ["GET", "HEAD", "POST", "OPTIONS"]
    case .call, .repair: ["POST", "OPTIONS"]
    default: ["GET", "HEAD", "OPTIONS"]
    }
  }

  /// The right that a request needs, unless it is a call.
  static func need(of method: String) -> RegistryRights.Need {
    ["PUT", "PATCH", "POST", "DELETE"].contains(method) ? .write : .read
  }

  static let consistency = "consistency"

  /// Reads a query. Where none can ask for another answer, it is ignored: monitors add parameters of their own.
  func parameters(_ given: [(name: String, value: String)], method: String) throws(Refusal) -> Parameters {
    guard let known = parameterNames(method: method) else { return try Parameters([], known: []) }
    return try Parameters(given, known: known, fields: filters(method: method).map(\.path))
  }

  /// The parameters of a query beside its ``filters(method:)``; nil if the query is ignored.
  func parameterNames(method: String) -> [String]? {
    switch self {
    case .list where method == "POST", .record, .call: ["wait", Self.consistency]
    case .list(let form) where form.isEntries: EntryPaths.parameters
    case .list(let form):
      // A field of that name stays a filter.
      RecordSelection.parameters
        + (form.collection.fields.contains { $0.path == Self.consistency } ? [] : [Self.consistency])
    case .history: ["limit", "before", "versions", Self.consistency]
    case .drive: ["limit", "after", Self.consistency]
    case .changes: ChangeFeed.parameters
    case .conflicts: ConflictList.parameters
    case .repair: ConflictRepair.parameters
    default: nil
    }
  }

  /// The fields by which a query can select records.
  func filters(method: String) -> [RecordCollection.Field] {
    if case .list(let form) = self, method != "POST" { form.collection.fields } else { [] }
  }
}
