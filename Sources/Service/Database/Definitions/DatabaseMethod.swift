import ByteCoding

/// A method that follows from a ``Definition``. Requests and replies are JSON text, so that a caller needs no schema,
/// and never has an outdated one.
package enum DatabaseMethod: Sendable {
  /// Replies with the text of the definition.
  case describe
  /// Takes `{"changes": […]}`. Like the other writes, it replies with a ``Ticket`` if it may still be refused.
  case write
  /// Takes a ticket, waits until the write is signed, and fails if it did not hold.
  case outcome
  case put(RecordCollection)
  case patch(RecordCollection)
  case delete(RecordCollection)
  /// Replies with the record, or null.
  case get(RecordCollection)
  /// Takes a ``Query``.
  case list(RecordCollection)
  case program(Definition.Program)

  package var name: String {
    switch self {
    case .describe: "describe"
    case .write: "write"
    case .outcome: "outcome"
    case .put(let collection): "put-\(collection.name)"
    case .patch(let collection): "patch-\(collection.name)"
    case .delete(let collection): "delete-\(collection.name)"
    case .get(let collection): "get-\(collection.name)"
    case .list(let collection): "list-\(collection.name)"
    case .program(let program): program.operation
    }
  }

  package var writes: Bool { Self.writes(name) }

  /// Whether a method of this name writes, in any database that has it.
  package static func writes(_ name: String) -> Bool {
    !(name == "describe" || name == "outcome" || name.hasPrefix("get-") || name.hasPrefix("list-"))
  }
}

extension Definition {
  package var methods: [DatabaseMethod] {
    collections.flatMap { [DatabaseMethod.put($0), .patch($0), .delete($0), .get($0), .list($0)] }
      + programs.map { .program($0) }
      + [.write, .outcome, .describe]
  }

  package var methodNames: [String] { methods.map(\.name) }

  package func method(_ name: String) -> DatabaseMethod? {
    let verbs: [(String, (RecordCollection) -> DatabaseMethod)] = [
      ("put-", { .put($0) }), ("delete-", { .delete($0) }), ("get-", { .get($0) }), ("list-", { .list($0) }),
    ]
    for (verb, method) in verbs where name.hasPrefix(verb) {
      let rest = String(name.dropFirst(verb.count))
      return collections.first { $0.name.isExactly(rest) }.map(method)
    }
    // A program may have had the name of a patch before there were any.
    let others: [DatabaseMethod] = programs.map { .program($0) } + [.write, .outcome, .describe]
    return (others + (name.hasPrefix("patch-") ? collections.map { .patch($0) } : [])).first { $0.name.isExactly(name) }
  }
}
