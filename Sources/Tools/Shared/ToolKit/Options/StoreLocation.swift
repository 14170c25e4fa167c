public import ArgumentParser

/// Where the store is, and when a commit counts as done: `--store`, `--sync`.
public struct StoreLocation: ParsableArguments {
  /// What a commit survives once it is acknowledged.
  public enum Sync: String, ExpressibleByArgument, CaseIterable, Sendable {
    /// On disk: it survives a power failure.
    case full
    /// Handed to the operating system: it survives the end of the process, but a power failure may lose the last
    /// moments.
    case normal
  }

  @Option(
    name: [.customShort("s"), .customLong("store"), .customLong("storage")],
    help: ArgumentHelp(
      "The store's folder (default: $HYPERTOOLS_STORE, else ~/.local/share/hypertools).", valueName: "dir"))
  var store: String?

  @Option(
    name: .customLong("sync"),
    help: ArgumentHelp(
      "Whether each commit waits until its data is on disk: \"full\" waits, and "
        + "\"normal\" does not (default: $HYPERTOOLS_SYNC, else full).",
      valueName: "how"))
  package var sync: Sync?

  /// Creates options that take the settings of the environment and the configuration file.
  public init() {}

  /// Whether the command line names the store.
  public var isNamed: Bool { store != nil }

  /// The store's folder and durability: from the flag, the environment, the configuration file, or the default.
  public func resolve() throws(ToolError) -> (path: String, sync: Sync) {
    if let store, let sync { return (try StoreLocation.checked(store), sync) }
    let settings = try Settings()
    let path = try StoreLocation.checked(store ?? settings.value(.store) ?? StoreLocation.standardPath)
    if let sync { return (path, sync) }
    guard let text = settings.value(.sync) else { return (path, .full) }
    guard let value = Sync(rawValue: text.lowercased()) else {
      throw ToolError(.usage, "\(settings.place(of: .sync)): sync must be full or normal, not \(text)")
    }
    return (path, value)
  }

  private static func checked(_ path: String?) throws(ToolError) -> String {
    guard let path, !path.isEmpty else {
      throw ToolError(.usage, "no store was specified", hint: "use --store DIR or set \(Settings.Name.store.variable)")
    }
    return path
  }

  static var standardPath: String? {
    if let folder = System.baseFolder("XDG_DATA_HOME") { return folder + "/hypertools" }
    return System.environment("HOME").map { $0 + "/.local/share/hypertools" }
  }
}

extension ToolError {
  /// What to say before offering a new store: the user may only be in another folder than last time.
  package static func hint(forEarlierStore path: String) -> String {
    "if you created the store earlier, " + (path.hasPrefix("/") ? "" : "go back to the folder where you did that, or ")
      + "name it with --store or HYPERTOOLS_STORE"
  }
}
