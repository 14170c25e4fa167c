import Glibc

/// A definition file that the JavaScript builders write.
public enum DefinitionFile: String, Sendable, CaseIterable {
  /// The types of values.
  case schema = "schema.json"
  /// The collections and indexes of a database.
  case database = "db.json"
  /// The operations of an application.
  case dispatch = "dispatch.json"

  /// The folders to search: that of the other files, a folder of its own, and the builder's default.
  private var folders: [String] {
    switch self {
    case .schema: ["", "schema/", "hyperschema/"]
    case .database: ["", "db/", "hyperdb/"]
    case .dispatch: ["", "dispatch/", "hyperdispatch/"]
    }
  }

  /// The path of the file below a folder; nil when it does not exist.
  public func existingPath(in folder: String) -> String? {
    folders.map { "\(folder)/\($0)\(rawValue)" }.first { access($0, F_OK) == 0 }
  }

  /// The path of the file below a folder; when it does not exist, the path where a message should say it is missing.
  public func path(in folder: String) -> String { existingPath(in: folder) ?? "\(folder)/\(rawValue)" }
}
