/// Why a call has failed, as a node tells it. Commands and other programs send codes of their own, which pass through as text.
package enum FailureCode: String, CaseIterable, Sendable {
  /// The raw values are the exit statuses of the tools.
  package enum Kind: Int32 {
    /// The call is valid, but this caller, this node or the present state does not allow it.
    case refusal = 5
    /// Nothing is wrong with the call, so a later attempt or another node may succeed.
    case temporary = 3
    /// The call is wrong, or the node is.
    case fault = 4
  }

  case notAuthorized = "NOT_AUTHORIZED"
  case notWritable = "NOT_WRITABLE"
  case notAWriter = "NOT_A_WRITER"
  case notAWriterKey = "NOT_A_WRITER_KEY"
  case lastIndexer = "LAST_INDEXER"
  case lastCopy = "LAST_COPY"
  case tooFewLeft = "TOO_FEW_LEFT"
  case tooManyIndexers = "TOO_MANY_INDEXERS"
  case viewDiffers = "VIEW_DIFFERS"
  case memberInDoubt = "MEMBER_IN_DOUBT"
  case badInvitation = "BAD_INVITATION"
  case noSuchEntry = "NO_SUCH_ENTRY"
  case nameTaken = "NAME_TAKEN"
  case conditionFailed = "CONDITION_FAILED"
  case notUnique = "NOT_UNIQUE"
  case staleSchema = "STALE_SCHEMA"
  case refused = "REFUSED"
  case badAnswer = "BAD_ANSWER"
  case notDeterministic = "NOT_DETERMINISTIC"
  case indexIncomplete = "INDEX_INCOMPLETE"
  case noDrives = "NO_DRIVES"
  /// Too few members can keep files for a version to get its replicas.
  case tooFewReplicas = "TOO_FEW_REPLICAS"
  case stateGone = "STATE_GONE"
  /// The node of a stored write was no member at the write's place in the order.
  case ignored = "IGNORED"

  /// The store cannot be used, but nothing is damaged.
  case storeError = "STORE_ERROR"
  case storeBusy = "STORE_BUSY"
  case busy = "BUSY"
  case stopping = "STOPPING"
  case catchingUp = "CATCHING_UP"
  /// The node lacks the program of an operation, or cannot read the schema.
  case cannotApply = "CANNOT_APPLY"
  /// A write is stored, but the indexers have not signed it in time.
  case notSigned = "NOT_SIGNED"
  /// The node has not seen the version signed that it is asked to hold.
  case notYet = "NOT_YET"
  /// A majority of the indexers has not confirmed in time that the node's state is current.
  case noMajority = "NO_MAJORITY"

  case unknownMethod = "UNKNOWN_METHOD"
  /// The call is one for the registry, and the node serves another database.
  case otherSchema = "OTHER_SCHEMA"
  case undecodable = "DECODING_ERROR"
  case badRequest = "BAD_REQUEST"
  case badEntry = "BAD_ENTRY"
  case badKey = "BAD_KEY"
  case tooLarge = "TOO_LARGE"
  case noSuchRecord = "NO_SUCH_RECORD"
  case preconditionFailed = "PRECONDITION_FAILED"
  case abandoned = "ABANDONED"
  case autobaseError = "AUTOBASE_ERROR"
  case storeCorrupt = "STORE_CORRUPT"
  /// A write may have taken effect, and the one who was asked cannot find out.
  case fateUnknown = "FATE_UNKNOWN"

  /// Nil for a code that no node of this version sends.
  package init?(_ text: String?) { self.init(rawValue: text ?? "") }

  package var kind: Kind { row.kind }
  package var httpStatus: Int { row.httpStatus }

  /// Whether other records might have given the call another answer.
  package var dependsOnRecords: Bool {
    [.noSuchEntry, .nameTaken, .conditionFailed, .notUnique, .refused, .noSuchRecord, .preconditionFailed].contains(
      self)
  }

  /// Whether this answer of the method `outcome` is final. After any other failure, the write may still take effect.
  package var isOutcome: Bool { kind == .refusal && self != .notWritable && self != .notAuthorized }

  /// Whether the failure concerns one repair of a conflict, so that the other repairs are still worth sending.
  package var refusesOneRepair: Bool {
    isOutcome && self != .memberInDoubt || self == .notAuthorized || self == .tooLarge
  }

  /// Whether a newer schema might have given the call another answer.
  package var dependsOnSchema: Bool { [.unknownMethod, .otherSchema, .undecodable, .badRequest].contains(self) }

  private var row: (kind: Kind, httpStatus: Int) {
    switch self {
    case .notAWriter, .notAWriterKey, .lastIndexer, .lastCopy, .tooFewLeft, .tooManyIndexers, .viewDiffers,
      .memberInDoubt, .badInvitation, .nameTaken, .notUnique, .staleSchema, .refused, .notDeterministic,
      .indexIncomplete, .noDrives, .tooFewReplicas, .ignored:
      (.refusal, 409)
    case .notAuthorized: (.refusal, 403)
    case .noSuchEntry: (.refusal, 404)
    case .stateGone: (.refusal, 410)
    case .conditionFailed: (.refusal, 412)
    case .badAnswer: (.refusal, 500)
    // A load balancer may find a node that can write.
    case .notWritable: (.refusal, 503)
    case .storeError, .storeBusy, .busy, .stopping, .catchingUp, .cannotApply, .notYet, .noMajority:
      (.temporary, 503)
    // Not 503, after which clients and proxies repeat a request: the write is stored.
    case .notSigned: (.temporary, 504)
    case .undecodable, .badRequest, .badEntry, .badKey: (.fault, 400)
    case .unknownMethod, .otherSchema, .noSuchRecord: (.fault, 404)
    case .abandoned: (.fault, 409)
    case .fateUnknown: (.fault, 410)
    case .preconditionFailed: (.fault, 412)
    case .tooLarge: (.fault, 413)
    case .autobaseError, .storeCorrupt: (.fault, 500)
    }
  }
}
