import JSON
import TestSupport

extension Command.Result {
  /// The lines as records; a line that is not JSON gives an empty object.
  var records: [JSON] { lines.map { (try? JSON(parsing: $0)) ?? [:] } }
}
