public import Corestore
public import ToolKit

/// # StoreToolKit
///
/// Shared code of the tools that work on a store, on top of `ToolKit`: it opens the store that the options name, finds
/// a log by name or key (``LogReference``), reads one state of a log in large steps (``BlockReader``), decodes oplogs
/// into records of `hc-stream(5)`, gives every library error an exit status and hints, and says how to continue after
/// work that is partly done (``PartlyDone``).
extension StoreLocation {
  /// Opens the store named by the flag, the environment, the configuration file or the default.
  ///
  /// - Parameters:
  ///   - create: whether to create a missing store.
  ///   - isReadOnly: whether to open the store only for reading.
  public func open(create: Bool = false, isReadOnly: Bool = false) throws -> Corestore {
    let (path, sync) = try resolve()
    try OutputGuard.willUse(store: path)
    OutputGuard.protect {
      (try? Corestore(directory: path, options: StoreOptions(create: false, isReadOnly: true)).onlyCopies()) ?? []
    }
    if create, let foreign = ToolError.foreignStore(path) {
      Messages.warning(
        "\(foreign.message); this command uses a separate hypertools store in the "
          + "same folder, and does not see the application's logs")
      for hint in foreign.hints { Messages.hint(hint) }
    }
    return try Corestore(
      directory: path,
      options: StoreOptions(create: create, isReadOnly: isReadOnly, durability: sync == .full ? .full : .normal))
  }

  /// Opens the store of a registry's node. When it is missing, the hint names the command that creates a store with a
  /// registry, since a new store without one would be refused next.
  public func openNode(isReadOnly: Bool = false) throws -> Corestore {
    do { return try open(isReadOnly: isReadOnly) } catch StoreError.missing(let path) {
      throw ToolError.missingStore(
        path, hint: "\(here: "registry-admin init") creates a new, empty store")
    }
  }
}
