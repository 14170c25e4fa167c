import Corestore
import HypercoreArchive
import ToolKit

extension Checkup {
  /// Whether this program uses a SQLite version that is too old, or that can lose commits.
  static var library: Finding {
    if let problem = SQLiteLibrary.problem {
      return .fail(
        "sqlite", .localIO, problem + "; the store is not checked",
        hint: "install a newer SQLite, or install hypertools from a package (the packages include their own SQLite)")
    }
    let version = SQLiteLibrary.version
    guard SQLiteLibrary.losesCommits else {
      return .ok("sqlite", "SQLite \(version) has no known bug that loses commits")
    }
    return .warn(
      "sqlite",
      "SQLite \(version) has a bug that can lose commits. It occurs if one process empties the write-ahead log "
        + "while another commits. hypertools avoids doing that, but other applications might not",
      hint: "do not open store.db with other applications while a node runs, not even with "
        + "sqlite3; SQLite 3.51.3, 3.50.7 and 3.44.6 do not have this bug")
  }

  /// Whether the database has the tables and indexes of a store, and nothing else.
  func schema(_ store: Corestore) throws -> [Finding] {
    let differences = try store.schemaDifferences()
    guard !differences.isEmpty else { return [.ok("schema", "all tables and indexes are correct")] }
    return differences.map { difference in
      let text = "\(difference)"
      guard difference.kind == .foreign else {
        return .fail(
          "schema", .integrity, text,
          hint: "to repair this, back up the store and restore the backup: the "
            + "restored store has correct tables and indexes")
      }
      let file = SafeText.word(directory + "/store.db")
      let statement = SafeText.word("DROP \(difference.type.uppercased()) \"\(difference.name)\"")
      let hint = "stop the node, then run `sqlite3 \(file) \(statement)`"
      // Our current programs ignore triggers. Other programs and earlier versions run them.
      return difference.type == "trigger"
        ? .fail(
          "schema", .integrity, text + ": other applications that write to the store would run this trigger", hint: hint
        )
        : .warn("schema", text, hint: hint)
    }
  }

  /// Files that a killed `restore` has left.
  var leftovers: [Finding] {
    Restoration.leftovers(of: directory).map {
      .warn("leftover", "\($0) was left by a `restore` that was killed", command: "rm -r \(SafeText.word($0))")
    }
  }
}
