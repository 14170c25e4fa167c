import Autobase
import AutobaseClassic
import ByteCoding
import JSON

/// What people look for in single log entries of an order: the node that wrote them, and their operations.
final class EntryLabels {
  let names: WriterNames
  private let open: () throws -> (OpenLogs, OperationNames)
  private var opened: (logs: OpenLogs, operations: OperationNames)?

  /// - Parameter open: called only if an operation is asked for.
  init(_ names: WriterNames, open: @escaping () throws -> (OpenLogs, OperationNames)) {
    self.names = names
    self.open = open
  }

  /// - Parameter place: that of a log entry in the order.
  convenience init(_ logs: OpenLogs, place: @escaping (Checkout) -> Int?) {
    self.init(logs.names) {
      var operations = OperationNames()
      try logs.read { operations.note(logs.inputs, place: place) }
      return (logs, operations)
    }
  }

  /// Nil unless the log entry holds the operation of a database.
  func operation(_ node: Checkout) throws -> ShownOperation? {
    let (logs, operations) = try opened ?? open()
    opened = (logs, operations)
    return operations(logs.inputs.first { $0.key == node.key }?.message(node.length)?.value)
  }

  /// Adds the members `nodeName` and `operation` to the record of a log entry.
  func add(to object: inout JSONObject, of node: Checkout, withOperation: Bool = true) throws {
    if let name = names.nodes[node.key] { object["nodeName"] = .string(name) }
    if withOperation, let operation = try operation(node) { object["operation"] = operation.json }
  }
}
