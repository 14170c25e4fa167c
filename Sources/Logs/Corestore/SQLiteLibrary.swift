internal import CSQLite

/// The SQLite library that this process uses.
public enum SQLiteLibrary {
  /// The version, such as `3.40.1`.
  public static var version: String { String(cString: sqlite3_libversion()) }

  /// Why this version cannot be used; nil when it can. A program may run with another one than it was built with.
  ///
  /// The newest thing that a store needs is the name `sqlite_schema`.
  package static var problem: String? {
    sqlite3_libversion_number() < 3_033_000 ? "SQLite \(version) is too old: 3.33.0 or newer is needed" : nil
  }

  /// Keeps SQLite from counting its memory, for which all threads share one lock. Call it before the first store is opened.
  package static func countNoMemory() { hypertools_count_no_memory() }

  /// Refuses a version that is too old, whose errors would look like damage of the file.
  static func check(opening path: String) throws(StoreError) {
    if let problem { throw .system(path: path, operation: "open", detail: problem) }
  }

  /// Whether this version can lose commits when one program copies the write-ahead log while another one restarts it.
  /// Versions before 3.51.3 can, except from 3.44.6 and from 3.50.7 on in their series. A distribution may have fixed
  /// its own version without changing the number.
  ///
  /// This library always prevents that case. Other programs that write to a store's file can still cause it between
  /// themselves.
  public static var losesCommits: Bool { losesCommits(Int(sqlite3_libversion_number())) }

  static func losesCommits(_ version: Int) -> Bool {
    switch version {
    case ..<3_007_000, 3_044_006..<3_045_000, 3_050_007..<3_051_000, 3_051_003...: false
    default: true
    }
  }
}
