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
  case contentLocation = "Content-Location"
  case warning = "Warning"
  case preferenceApplied = "Preference-Applied"
  case replayed = "Idempotent-Replayed"
  case expectedOutcome = "Expected-Outcome"
  case retryAfter = "Retry-After"

  var text: String {
    switch self {
    case .ifMatch: "Write only if the record still has this ETag."
    case .ifNoneMatch:
      "For a read: answer 304 if the result still has this ETag. For a put: "
        + "'*' writes the record only if it does not exist yet."
    case .idempotencyKey:
      "A random text that identifies a write. If you retry the write with the same "
        + "text, even at another node, it is applied only once."
    case .prefer:
      "Set this header to '\(HTTPCallOptions.representation)' to get the stored "
        + "records in the answer to a write. It has no effect with 'wait=stored', or if the answer is 202."
    case .lastEventID: "The id of the last event that the client has handled. It takes precedence over 'since'."
    case .tag:
      "For a record, identifies its content. For a list, identifies the "
        + "state of the database from which the list was read."
    case .link: "The address of the next page, or of the outcome of a write."
    case .location: "The path of the new record, or of the outcome of a write."
    case .contentLocation: "The path that the new record has if the write takes effect."
    case .warning:
      "Warns that a range condition compares values as text, although the "
        + "value that you gave looks like a number or a date."
    case .preferenceApplied: "Present if the answer contains the records as the write stored them."
    case .replayed: "'true' if the same write was already received with the same Idempotency-Key."
    case .expectedOutcome: "'refused' if the write is expected to be refused, judging by this node's current records."
    case .retryAfter: "The seconds after which to try again."
    }
  }

  var json: JSON { ["description": .string(text), "schema": JSONSchema.text] }
}
