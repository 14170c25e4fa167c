import Autobase
public import ByteCoding
import Corestore
import GraphDrawing
public import HTTP
import Hypercore
import HypercoreCrypto
import JSON
import Registry
public import RegistryNode

/// Draws the newest entries of all logs as `ab-linearize graph` does, but the newest first, and each named by its
/// operation: `GET /graph`.
///
/// To know their places, it orders all entries from the beginning. That takes a moment, so the server does it on another
/// thread, with another connection to the store.
public enum NodeGraph {
  /// How many entries are drawn.
  private static let count = 60
  /// The number of entries in all logs from which on drawing would take too much time and memory.
  private static let maximumLength: UInt64 = 300_000

  /// - Parameters:
  ///   - node: a node of its own for the calling thread.
  ///   - names: the names of nodes, by the keys of their logs.
  public static func response(_ node: RegistryNode, names: [Fixed32: String]) -> HTTPResponse {
    do {
      let length = try node.members().reduce(0) { $0 + $1.member.length }
      guard length <= maximumLength else {
        throw Refusal(
          .notFound, "TOO_LARGE",
          "cannot draw the graph: the logs have \(length) log entries, more than this "
            + "server's limit of \(maximumLength); use `ab-linearize graph` instead")
      }
      let history = try node.store.read { try node.base.orderHistory(keptBytes: 0) }
      let selection = GraphSelection(max(0, history.count - count)..<history.count)
      let labels = NodeNames(history.writers, labels: names) { KeyIdentifier.encode($0) }
      var graph = OrderGraph(history, selection)
      // After a fast-forward, the block with the definition may be missing.
      let definition = try? node.definition()
      for (index, row) in graph.rows.enumerated() {
        let value = try node.store.read { try node.base.value(of: row.node) }
        graph.rows[index].meaning = value.map { name(of: $0, in: definition) } ?? "ack"
      }
      var drawing = GraphVector(graph, labels, title: "The newest entries", showsValues: true)
      drawing.isNewestFirst = true
      var text = ""
      drawing.write { text += $0 + "\n" }
      return HTTPResponse(.ok, type: "image/svg+xml", Array(text.utf8))
    } catch let refusal as Refusal {
      return refusal.response
    } catch is LogError {
      return Refusal(.unavailable, "CATCHING_UP", "the node is still fetching some of the logs").response
    } catch {
      return Refusal(.unavailable, "ERROR", "\(error)").response
    }
  }

  /// An operation and what it is about: `put-entry me/kimi`.
  private static func name(of value: [UInt8], in definition: Definition?) -> String {
    guard let definition, let (name, request) = definition.shown(value) else { return "unknown operation" }
    let subject: [JSON?] =
      switch try? definition.operation(value) {
      case .change(let change)?: change.collection.key.map { request[$0.path] }
      case .write(let changes)?, .edit(let changes)?, .mergeEdit(let changes, _)?:
        [.string("\(changes.count) change\(changes.count == 1 ? "" : "s")")]
      default: [request["name"] ?? request["key"] ?? request["copies"]?.array?.first?["name"]]
      }
    let parts = subject.compactMap { $0.map { $0.string ?? $0.text() } }
    return parts.isEmpty ? name : name + " " + parts.joined(separator: "/")
  }
}
