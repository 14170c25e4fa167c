import Autobase
import Corestore
import JSON
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// Turns a copy of a store into the original.
extension AdoptCommand {
  func run() throws {
    let path = try location.resolve().path
    let problem = try location.openNode(isReadOnly: true).placeProblem()
    guard case .copiedStore(_, let original, let isOriginalThere)? = problem else {
      if let problem { throw problem }
      return try report(path, original: nil)
    }
    if isOriginalThere, !isForced {
      throw ToolError(
        .refused, "\(path) is a copy of the store \(original), which still exists",
        hints: [
          "stop its node and remove it first: writing to both stores would split their logs permanently",
          "--force adopts the copy anyway; the old store must then never run again",
        ])
    }
    if !isDryRun {
      try Corestore.adopt(directory: path) { store in
        guard try RegistryNode.baseKey(in: store) != nil else { return }
        // The old store may have written more after it was copied. If there are other writers, ask them first.
        let node = try RegistryNode.forTool(store)
        if try node.hasOtherWriters() {
          try node.base.beginRecovery()
          try store.beginDoubt()
        }
      }
    }
    try report(path, original: original)
    if !isDryRun { try OwnLogs(location.open())?.adviseAfterAdoption(at: path) }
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
      try output.line("\(path) is not a copy: there is nothing to do")
      return try output.flush()
    }
    try output.line("\(isDryRun ? "would adopt" : "adopted") \(path), a copy of the store that was at \(original)")
    try output.flush()
    if !isDryRun { Messages.hint("the old store must never run again") }
  }
}
