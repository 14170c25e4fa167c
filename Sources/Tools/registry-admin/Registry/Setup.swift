import Autobase
import CompactEncoding
import Corestore
import Glibc
import JSON
import RegistryCalls
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// Creates the store and the registry if they are missing, and prints the node's keys.
struct Setup {
  var location: StoreLocation
  var options: OutputOptions
  var bootstrap: Fixed32?
  /// The file that describes a new database; nil for a registry.
  var schema: String?

  /// Leaves nothing open, since `run` then replaces this process with another program.
  func perform() throws {
    let definition = try schema.map { path in
      try Definition.first(Description(SpecificationFolder.parse(SpecificationFolder.bytes(path), path), name: path))
    }
    let node = try RegistryNode.forTool(location.open(create: true), bootstrap: bootstrap, founding: definition)
    let keys = try Keys(node)
    let path = try Self.absolute(location.resolve().path)
    let output = Output.standard()
    if options.json {
      try output.line(.object(Self.members(keys, Standing(node), storage: path, options)))
      return try output.flush()
    }
    if let bootstrap { try output.line("using bootstrap \(options.text(bootstrap))") }
    try output.line("Using storage: \(path)")
    try output.line(
      node.base.isRecovering
        ? "My database is lost, and I may have written before. I wait for my peers to send back my log."
        : node.base.isIndexer
          ? "I am an indexer in the autobase."
          : "I am not yet an indexer in the autobase. Add my local key as a writer.")
    try keys.write(to: output, options)
    try output.flush()
    if node.base.isRecovering {
      Messages.hint("start the node, and let its peers connect; `registry-admin status` shows what it waits for")
      Messages.hint(NodeWait.recoveryAdvice)
    }
    // The founder of the registry is a writer already.
    if !node.base.isIndexer, keys.local != keys.base, let command = try node.admission(options.text) {
      Messages.hint("run this on an indexer: `\(command)`")
    }
  }

  /// The role of a node in its registry.
  struct Standing {
    let isIndexer: Bool
    let isRecovering: Bool

    init(_ node: RegistryNode) { (isIndexer, isRecovering) = (node.base.isIndexer, node.base.isRecovering) }
  }

  /// The JSON members for a created store. Without a registry, only the path is known.
  static func members(_ keys: Keys?, _ standing: Standing?, storage: String, _ options: OutputOptions) -> JSONObject {
    var object =
      keys?.object(options) ?? JSONObject(["localKey", "baseKey", "viewKey", "rpcKey"].map { ($0, JSON.null) })
    object["storage"] = .string(storage)
    object["isIndexer"] = standing.map { .bool($0.isIndexer) } ?? .null
    object["isRecovering"] = standing.map { .bool($0.isRecovering) } ?? .null
    return object
  }

  /// The absolute path without links; `path` itself when the system cannot resolve it.
  static func absolute(_ path: String) -> String {
    guard let found = realpath(path, nil) else { return path }
    defer { free(found) }
    return String(cString: found)
  }
}
