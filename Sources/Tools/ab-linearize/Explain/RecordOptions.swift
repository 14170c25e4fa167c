import ArgumentParser
import Autobase
import ToolKit

/// The options that name a record of a database.
struct RecordOptions: ParsableArguments {
  @Option(
    name: .customLong("record"), parsing: .upToNextOption,
    help: ArgumentHelp("Show the last writes to this record; name the record as in `hdb-view get`.", valueName: "name"))
  var words: [String] = []

  @Option(
    name: .customLong("collection"),
    help: ArgumentHelp("With --record: the record's collection, if the database has several.", valueName: "name"))
  var collection: String?

  var isGiven: Bool { !words.isEmpty }

  func validate() throws {
    if collection != nil, !isGiven { throw ValidationError("--collection needs --record") }
  }

  /// Nil without `--record`.
  func writes(in order: DrawnOrder, limit: Int?) throws -> RecordWrites? {
    guard isGiven else { return nil }
    guard case .history(let history, _, let labels) = order, let definition = try labels.definition() else {
      throw ToolError(
        .usage,
        "--record works only on the logs of a database, not in the causal order of a classic Autobase")
    }
    let record = try NamedRecord(words, collection: collection, in: definition)
    return try RecordWrites(record, history, labels, limit: limit ?? 10)
  }
}
