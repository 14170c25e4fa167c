/// The reason why an open store cannot be used at the moment. Nothing was written, and trying again later may help.
public struct StoreUnavailable: Error, Sendable, Equatable {
  /// The path of the affected file.
  public let path: String
  private let reason: String
  /// What to do.
  public let remedy: String

  /// The file was moved, replaced or removed after it was opened.
  static func moved(_ path: String) -> StoreUnavailable {
    StoreUnavailable(
      path: path, reason: "is not the file that was opened: it was moved, replaced or removed",
      remedy: "put the original file back, or restart all processes that use the store")
  }

  /// Another process wrote to the file while this one read it without the permission to lock it.
  static func changed(_ path: String) -> StoreUnavailable {
    StoreUnavailable(path: path, reason: "was changed by another process while it was being read", remedy: "try again")
  }

  /// The category of a ``StoreError`` for which trying again may help.
  public var category: StoreError.Category { .temporary }
}

extension StoreUnavailable: CustomStringConvertible {
  /// One line for people: what happened, and what to do.
  public var description: String { "\(problem); \(remedy)" }

  /// What happened.
  public var problem: String { "\(path) \(reason)" }
}
