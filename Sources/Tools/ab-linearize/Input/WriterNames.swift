import ByteCoding
import Corestore
import GraphDrawing
import HypercoreCrypto
import RegistryNode
import StoreToolKit
import ToolKit

/// What writers are called, in drawings and in arguments: by the name of their node in a registry, by the name of their
/// log, or by the beginning of their key.
struct WriterNames {
  /// The name of a log in its store or stream, which may contain any character.
  var log: (Fixed32) -> String? = { _ in nil }
  /// The names of nodes, by the keys of their logs.
  var nodes: [Fixed32: String] = [:]

  /// The names that drawings show.
  func drawn(_ keys: [Fixed32], hex: Bool) -> NodeNames {
    NodeNames(keys, labels: hex ? [:] : labels(keys)) { hex ? $0.description : KeyIdentifier.encode($0) }
  }

  /// The names for an output. The brief form shortens long names, and has keys as long as the other tools show them.
  func shown(_ keys: [Fixed32], hex: Bool, isBrief: Bool) -> NodeNames {
    guard isBrief else { return drawn(keys, hex: hex) }
    // An operation can add a writer whose log is not among the inputs yet.
    let labels = hex ? [:] : ShortName.of(labels(Array(Set(keys).union(nodes.keys))))
    return NodeNames(keys, labels: labels, leastPrefixLength: BriefText.shortKeyLength) {
      hex ? $0.description : KeyIdentifier.encode($0)
    }
  }

  private func labels(_ keys: [Fixed32]) -> [Fixed32: String] {
    var labels: [Fixed32: String] = [:]
    let nodes = StoredNodeNames.distinct(nodes)
    for key in keys {
      // An argument would lead to another writer, or to none, if a log had the name of the node.
      labels[key] = nodes[key].flatMap { name in namedInFull(name, among: keys) == [key] ? name : nil } ?? log(key)
    }
    return labels
  }

  /// The log entry for an argument `WRITER:LENGTH`.
  func entry(_ text: String, among keys: [Fixed32]) throws(ToolError) -> Checkout {
    guard let position = PositionArgument(argument: text), position.length > 0 else {
      throw ToolError(
        .usage, "\(SafeText.message(text)) is not a valid name for a log entry",
        hint:
          "write WRITER:N, such as a:2; WRITER is a log's name, a node's name, or "
          + "the start of a key. To name a record, use --record"
      )
    }
    return Checkout(key: try key(position.log, among: keys), length: position.length)
  }

  /// The writer for an argument, which must be one.
  func key(_ text: String, among keys: [Fixed32]) throws(ToolError) -> Fixed32 {
    if let key = try find(text, among: keys) { return key }
    let known = Set(keys.flatMap { [log($0), nodes[$0]] }.compactMap { $0.map { SafeText.line($0) } }).sorted()
    throw ToolError(
      .negative, "unknown writer \(SafeText.message(text)): no writer has that name, or a key that begins that way",
      hints: known.isEmpty ? [] : ["the writers are \(Self.list(known))"])
  }

  /// The writer for an argument; nil when it names none. A name counts before the beginning of a key.
  ///
  /// - Parameter shortest: the number of characters of a key that must be given.
  /// - Throws: a usage error when it names several.
  func find(_ text: String, among keys: [Fixed32], shortest: Int = 1) throws(ToolError) -> Fixed32? {
    let (named, prefix) = (named(text, among: keys), text.lowercased())
    let whole = try? KeyIdentifier.decode(text)
    let begun = Set(keys).sorted().filter { key in
      key == whole
        || text.count >= shortest && [key.description, KeyIdentifier.encode(key)].contains { $0.hasPrefix(prefix) }
    }
    let found = named.isEmpty ? begun : named
    guard found.count > 1 else { return found.first }
    let names = WriterNames().drawn(keys, hex: false)
    let what =
      named.isEmpty ? "have keys that begin with \(SafeText.message(prefix))" : "are called \(SafeText.message(text))"
    throw ToolError(
      .usage, "\(found.count) writers \(what)",
      hint: (named.isEmpty
        ? "give a longer prefix of one of these keys: " : "instead of the name, give one of these keys: ")
        + Self.list(found.map { names($0) }))
  }

  /// The writers with a name, which may be shortened as in the brief form.
  private func named(_ text: String, among keys: [Fixed32]) -> [Fixed32] {
    let whole = namedInFull(text, among: keys)
    guard whole.isEmpty else { return whole }
    return labels(keys).filter { DisplayText.escape(ShortName.of($0.value)).isExactly(text) }.keys.sorted()
  }

  private func namedInFull(_ text: String, among keys: [Fixed32]) -> [Fixed32] {
    let keys = Set(keys).sorted()
    let logs = keys.filter { key in
      log(key).map { $0.isExactly(text) || DisplayText.escape($0).isExactly(text) } == true
    }
    return logs.isEmpty ? StoredNodeNames.keys(called: text, among: nodes).filter(keys.contains) : logs
  }

  private static func list(_ names: [String]) -> String {
    names.prefix(8).joined(separator: ", ") + (names.count > 8 ? ", …" : "")
  }
}

extension WriterNames {
  /// The names that a store knows.
  init(_ store: Corestore) throws {
    let logs = try LogNames(store)
    self.init(log: { logs[$0] }, nodes: StoredNodeNames.all(in: store))
  }
}
