package import ArgumentParser
package import Definitions
import JSON

/// The options with which `rpc-call` and `hdb-view` spell a ``Query``.
package struct QueryOptions: ParsableArguments {
  @Option(
    name: .customLong("where"),
    help: ArgumentHelp(
      "Select only records that match this condition, such as 'total>20'; repeatable.", valueName: "condition"))
  package var conditions: [String] = []

  @Flag(name: .customLong("explain"), help: "Print the query plan instead of the records.")
  package var explains = false

  package init() {}
}

/// The same for the order and the form of records.
package struct ListOptions: ParsableArguments {
  @Option(name: .customLong("sort"), help: ArgumentHelp("Sort by this field; repeatable.", valueName: "field"))
  package var sort: [String] = []

  @Flag(name: .customLong("csv"), help: "Print records as CSV.")
  package var csv = false

  @Flag(
    name: .customLong("exact"), help: "Do not put an apostrophe before CSV cells that look like spreadsheet formulas.")
  package var isExact = false

  package init() {}

  /// Commas can stand between several.
  package func fields(of collection: RecordCollection) throws(FormError) -> [RecordCollection.Field] {
    try sort.flatMap { (try? collection.field($0)) == nil ? $0.split(separator: ",").map(String.init) : [$0] }
      .map(collection.field)
  }
}
