import HTTP

/// What a path names.
enum Resource: Equatable {
  case page
  case entries
  case entry(String)
  case history(String)
  case drive(String)
  case changes
  case status
  case peers
  case health
  case ready
  case metrics
  case graph
  case call(String)

  /// Finds the resource of a path as it was sent; nil when there is none.
  ///
  /// Names of entries have slashes. A name that ends with `/history` needs that slash percent-encoded.
  init?(path: String) throws(RequestTarget.Failure) {
    let bytes = Array(path.utf8)
    func rest(after start: String) -> ArraySlice<UInt8>? {
      bytes.starts(with: start.utf8) && bytes.count > start.utf8.count ? bytes[start.utf8.count...] : nil
    }
    if let name = rest(after: "/entries/") {
      let end = Array("/history".utf8)
      self =
        name.count > end.count && name.suffix(end.count).elementsEqual(end)
        ? .history(try RequestTarget.decode(name.dropLast(end.count))) : .entry(try RequestTarget.decode(name))
      return
    }
    if let key = rest(after: "/drives/") {
      self = .drive(try RequestTarget.decode(key))
      return
    }
    if let method = rest(after: "/calls/") {
      self = .call(try RequestTarget.decode(method))
      return
    }
    switch path {
    case "/": self = .page
    case "/entries", "/entries/": self = .entries
    case "/changes": self = .changes
    case "/status": self = .status
    case "/peers": self = .peers
    case "/health": self = .health
    case "/ready": self = .ready
    case "/metrics": self = .metrics
    case "/graph": self = .graph
    default: return nil
    }
  }

  static let paths =
    "/, /entries, /entries/NAME, /entries/NAME/history, /drives/KEY, /changes, /status, /peers, /health, "
    + "/ready, /metrics, /graph, /calls/METHOD"

  /// The methods that the resource has. `HEAD` comes with `GET`.
  var methods: [String] {
    switch self {
    case .entry: ["GET", "HEAD", "PUT", "DELETE", "OPTIONS"]
    case .call: ["POST", "OPTIONS"]
    default: ["GET", "HEAD", "OPTIONS"]
    }
  }

  /// Whether a query can ask for another answer. Where it cannot, it is ignored: monitors add parameters of their own.
  var heedsQuery: Bool {
    switch self {
    case .entries, .entry, .history, .drive, .changes, .call: true
    default: false
    }
  }

  /// The parameters that the query may have.
  var parameters: [String] {
    switch self {
    case .entries: ["type", "owner", "driveKey", "search", "limit", "after", "reverse", "at"]
    case .history: ["limit", "before"]
    case .drive: ["limit", "after"]
    case .changes: ["since"]
    case .entry, .call: ["wait"]
    default: []
    }
  }
}
