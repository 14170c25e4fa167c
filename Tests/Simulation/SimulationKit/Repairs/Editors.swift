import Autobase
import ByteCoding
import Hypercore
import JSON
import Registry
import RegistryNode
import TestSupport

/// The callers of a ``RepairWorld``. They add, sell from a stock, set texts, and put records that they have read.
final class Editors {
  /// The row whose total is the stock. Its sums are no powers of 4.
  static let stock: JSON = 0

  var ledger = Ledger()
  /// False while a repair runs, so that each change of a text is one of the repair. Sums go on.
  var writesTexts = true
  var isWriting = true
  private unowned let world: World
  private var generator: SeededGenerator
  private var textCount = 0

  init(_ world: World, _ generator: SeededGenerator) { (self.world, self.generator) = (world, generator) }

  func next() {
    world.scheduler.after(.random(in: 0..<3_000_000, using: &generator)) { [unowned self] in
      guard isWriting else { return }
      world.nodes.randomElement(using: &generator)?.post("is asked to write") { [unowned self] in try write(at: $0) }
      next()
    }
  }

  private func write(at process: NodeProcess) throws {
    let row = Int64.random(in: Ledger.rows, using: &generator)
    let choice = Int.random(in: 0..<20, using: &generator)
    guard choice < 9 else { return try writeText(in: row, isPut: choice < 17, at: process) }
    guard choice > 0 else {
      return _ = store("patch-row", ["id": Self.stock, "total": ["add": 1]], at: process)
    }
    guard let sum = ledger.nextSum(in: row) else { return }
    let patch: JSON = ["id": .integer(row), "total": ["add": .integer(sum.amount)]]
    let sale: JSON = ["patch": "row", "record": ["id": Self.stock, "total": ["add": -1]]]
    let entry =
      choice < 4
      ? store("write", ["changes": [sale, ["patch": "row", "record": patch]]], at: process)
      : store("patch-row", patch, at: process, waits: choice < 6)
    if let entry { ledger.stored(sum, as: entry) }
  }

  private func writeText(in row: Int64, isPut: Bool, at process: NodeProcess) throws {
    // A node with a majority shows only signed states to a caller with the default settings.
    let view = try process.node.base.view(RegistryView.name)
    guard writesTexts, process.owner.isCutOff || view.signedLength == view.length, let read = process.row(row)?.object
    else { return }
    textCount += 1
    let text = JSON.string("t\(textCount)")
    var record = isPut ? read : JSONObject([("id", .integer(row))])
    record[Ledger.textFields[Int.random(in: 0..<2, using: &generator)]] = text
    let seen = try? process.node.base.members().map { ($0.key, $0.member.length) }
    guard let seen, let entry = store(isPut ? "put-row" : "patch-row", .object(record), at: process) else { return }
    ledger.stored(text, as: entry, seeing: Dictionary(uniqueKeysWithValues: seen))
  }

  /// - Parameter waits: whether the caller then asks for the outcome.
  /// - Returns: the log entry; nil if the node has not stored the write.
  @discardableResult
  func store(_ method: String, _ request: JSON, at process: NodeProcess, waits: Bool = false) -> Ticket? {
    var options = CallOptions()
    options.isAwaited = waits
    let caller = Fixed32(generator.bytes(32)) ?? Fixed32()
    var call = RegistryService.Call(caller: caller, method: options.method(method), value: request.utf8())
    call.state = CallState()
    defer { process.driver.committed(at: process.now) }
    guard case .success = process.service.respond(to: [call])[0], let log = process.node.base.local else { return nil }
    let entry = Ticket(writer: log.key, length: log.length)
    world.note("\(process.owner.name) stores \(method) \(request) as \(log.length)")
    if waits {
      process.ask(.init(caller: caller, method: DatabaseMethod.outcome.name, value: entry.json.utf8())) { _ in }
    } else {
      ledger.accepted.insert(entry.json)
    }
    return entry
  }
}

extension NodeProcess {
  /// A record of a ``RepairWorld``; nil while the node lacks its blocks.
  func row(_ id: Int64) -> JSON? {
    let call = RegistryService.Call(caller: Fixed32(), method: "get-row", value: (["id": .integer(id)] as JSON).utf8())
    return try? JSON(parsing: service.respond(to: [call])[0].get())
  }
}
