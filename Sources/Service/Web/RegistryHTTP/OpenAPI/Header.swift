import JSON

/// The headers that a description names.
enum Header: String {
  case ifMatch = "If-Match"
  case ifNoneMatch = "If-None-Match"
  case idempotencyKey = "Idempotency-Key"
  case prefer = "Prefer"
  case lastEventID = "Last-Event-ID"

  case tag = "ETag"
  case link = "Link"
  case location = "Location"
  case warning = "Warning"
  case preferenceApplied = "Preference-Applied"
  case replayed = "Idempotent-Replayed"
  case expectedOutcome = "Expected-Outcome"
  case retryAfter = "Retry-After"

  var text: String {
    switch self {
    case .ifMatch: "Write only if the record still has this ETag."
    case .ifNoneMatch:
      "A read answers 304 if the result still has this ETag. With '*', a "
        + "put writes only if the record does not exist."
    case .idempotencyKey: "A random text. A write that is repeated with the same key is applied only once, at any node."
    case .prefer:
      "With '\(HTTPCallOptions.representation)', a write with 'wait=signed' returns the records as they were stored."
    case .lastEventID: "The id of the last event that the client has handled. It takes precedence over 'since'."
    case .tag: "Identifies the content of a record, or the state that a list shows."
    case .link: "The address of the next page, or of the outcome of a write."
    case .location: "The path of the new record, or of the outcome of a write."
    case .warning: "Warns that a range is compared as text, although its bound looks like a number or a date."
    case .preferenceApplied: "Present if the answer contains the records as the write stored them."
    case .replayed: "'true' if the same write was already received with the same Idempotency-Key."
    case .expectedOutcome: "'refused' if the write is expected to be refused, judging by this node's current records."
    case .retryAfter: "The seconds after which to try again."
    }
  }

  var json: JSON { ["description": .string(text), "schema": JSONSchema.text] }
}
