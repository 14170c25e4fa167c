import Autobase
import Corestore
import Glibc
import JSON
import NodeToolKit
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// Turns a copy of a store into the original.
extension AdoptCommand {
  func run() throws {
    let path = try location.resolve().path
    let problem = try location.openNode(isReadOnly: true).placeProblem()
    if case let clone = RefusedClone(directory: path), clone.isNoted, problem == nil { return try adopt(clone) }
    guard case .copiedStore(_, let original, let isOriginalThere)? = problem else {
      if let problem { throw problem }
      return try report(path, original: nil)
    }
    if isOriginalThere, !isForced {
      throw ToolError(
        .refused, "cannot adopt \(path), because it is a copy of the store \(original), which still exists",
        hints: [
          "first stop the node of the original store, and remove that store: writing to both "
            + "stores would permanently give their logs two conflicting histories",
          "--force adopts the copy anyway; the old store must then never run again",
        ])
    }
    if !isDryRun {
      try SavedOptions(directory: path).setAside()
      try Corestore.adopt(directory: path) { try askPeersFirst($0) }
      if isForced { _ = RefusedClone(directory: path).forget() }
    }
    try report(path, original: original)
    if !isDryRun { try OwnLogs(location.open())?.adviseAfterAdoption(at: path) }
  }

  private func adopt(_ clone: RefusedClone) throws {
    guard isForced else {
      throw ToolError(
        .refused, clone.description, hint: "--force adopts this store anyway; the other node must then never run again")
    }
    if !isDryRun {
      try askPeersFirst(location.open())
      guard clone.forget() else { throw ToolError.system("cannot change \(clone.directory)", errno) }
    }
    try report(clone.directory, original: "another disk")
    Messages.warning(
      "this node and its clone write to the same log; if both have written since "
        + "the disk was cloned, starting this node corrupts that log")
    // Without other members, this store may have the only copy of the database.
    guard try RegistryNode(location.openNode(isReadOnly: true)).hasOtherWriters() else { return }
    Messages.hint(
      "to be safe, move this store's store.db* files into another folder before you start "
        + "the node; the node then fetches its log from the other members")
  }

  /// The old store may have written more after it was copied.
  private func askPeersFirst(_ store: Corestore) throws {
    guard try RegistryNode.baseKey(in: store) != nil, case let node = try RegistryNode.forTool(store),
      try node.hasOtherWriters()
    else { return }
    try node.base.beginRecovery()
    try store.beginDoubt()
  }

  private func report(_ path: String, original: String?) throws {
    let output = Output.standard()
    if options.json {
      try output.line([
        "storage": .string(Setup.absolute(path)), "original": original.map { .string($0) } ?? .null,
        "adopted": .bool(original != nil && !isDryRun),
      ])
      return try output.flush()
    }
    guard let original else {
      try output.line("\(path) does not need to be adopted: it was not copied or moved")
      return try output.flush()
    }
    try output.line("\(isDryRun ? "would adopt" : "adopted") \(path), a copy of the store from \(original)")
    try output.flush()
    if !isDryRun { Messages.hint("the old store must never run again") }
  }
}
