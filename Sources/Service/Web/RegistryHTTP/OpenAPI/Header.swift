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
    case .ifNoneMatch: "A read answers 304 if it has this ETag. With '*', a put writes only if there is no such record."
    case .idempotencyKey: "A random text. The same write with the same key counts once, at any node."
    case .prefer:
      "'\(HTTPCallOptions.representation)' asks a write with 'wait=signed' for the records as it stored them."
    case .lastEventID: "The id of the last event that the client has handled. It goes before 'since'."
    case .tag: "Names the content of a record, or the state that a list shows."
    case .link: "The address of the next page, or of the outcome of a write."
    case .location: "The path of the new record, or of the outcome of a write."
    case .warning: "Says that a range compares text, although its bound looks like a number or a date."
    case .preferenceApplied: "Present if the answer has the records as the write stored them."
    case .replayed: "'true' if the write came before with the same Idempotency-Key."
    case .expectedOutcome: "'refused' if the records of this node refuse the write."
    case .retryAfter: "The seconds after which to try again."
    }
  }

  var json: JSON { ["description": .string(text), "schema": JSONSchema.text] }
}
