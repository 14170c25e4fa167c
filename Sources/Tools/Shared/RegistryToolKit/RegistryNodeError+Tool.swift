import HypercoreCrypto
public import RegistryNode
public import ToolKit

/// # RegistryToolKit
///
/// Shared code of the tools that open a registry's node: exit statuses and hints for its errors, and the programs of
/// its operations.
extension RegistryNodeError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .otherRegistry(let expected, let found):
      ToolError(
        .refused,
        "the store belongs to the registry \(KeyIdentifier.encode(found)), not to \(KeyIdentifier.encode(expected))",
        hint: "leave --base out, or choose another folder with --store")
    case .notInitialized:
      ToolError(
        .negative, "the store holds no registry",
        hint: "\(here: "registry-admin init") creates a new registry; add --base KEY to join an existing registry")
    case .membersUnknown(let block, let length):
      ToolError(
        .temporary,
        "block \(block) of the system log, which lists the members, is not in "
          + "this store yet (the log's length is \(length))",
        hint: "a running node fetches the block from its peers; "
          + "\(here: "registry-admin status") shows what the node is waiting for")
    case .alreadyRunning(_, let processID):
      ToolError(
        .refused, "another node is running on this store" + (processID.map { " (pid \($0))" } ?? ""),
        hint: "stop that node first, or name another store with --store")
    case .lock(let path, let code): .system("cannot lock \(path)", code)
    }
  }
}

extension RefusedClone: ToolErrorConvertible {
  package var toolError: ToolError {
    let store = SafeText.word(directory)
    return ToolError(
      .refused, description,
      hints: [
        "`hdb-view diff --store \(store) signed` shows this store's unsigned "
          + "writes; you can send those writes again to another node",
        "to keep both machines as nodes, start this machine with an empty "
          + "store, and join with --cluster or with an invitation",
        "to keep only this machine as a node, run `registry-admin adopt --force --store \(store)`",
      ])
  }
}

extension AppendRefusal: ToolErrorConvertible {
  package var toolError: ToolError {
    // A frozen log is replaced from another member.
    let place: QuotedCommand.Place = state == .frozen ? .elsewhere : .here
    return ToolError(.refused, description, hint: QuotedCommand.aimingAll(in: remedy, at: place))
  }
}
