struct Asks {
  typealias GetCompletion = (Result<Void, ReplicationError>) -> Void
  typealias SeekCompletion = (Result<(index: UInt64, offset: UInt64), ReplicationError>) -> Void

  enum Kind { case get(UInt64), seek, update }

  struct Seek {
    let token: RequestToken
    let bytes: UInt64
    let completion: SeekCompletion
    var isAsked = false
    /// Numbers of the peers whose answer did not help.
    var useless: Set<Int> = []
  }

  struct Update {
    let token: RequestToken
    let length: UInt64
    let fork: UInt64
    let completion: (Bool) -> Void
  }

  /// Maximum number of pending requests of the application.
  static let limit = 65_536

  var kinds: [RequestToken: Kind] = [:]
  var gets: [UInt64: [(token: RequestToken, completion: GetCompletion)]] = [:]
  /// Requested blocks that no peer has been asked for yet.
  var open: [UInt64] = []
  var seeks: [Seek] = []
  var updates: [Update] = []
  private var lastToken: UInt64 = 0

  var isEmpty: Bool { kinds.isEmpty }

  mutating func makeToken(_ kind: Kind) -> RequestToken {
    lastToken += 1
    let token = RequestToken(number: lastToken)
    kinds[token] = kind
    return token
  }

  mutating func removeAll() {
    kinds.removeAll()
    gets.removeAll()
    open.removeAll()
    seeks.removeAll()
    updates.removeAll()
  }
}
