import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore
import Registry

/// Tells whether logs are those of a registry or database. Other programs use the same small numbers for other operations.
///
/// The logs of our nodes are known by their names or their schema. A registry of the workshop has neither, so its first values
/// must speak for it.
struct DatabaseEvidence {
  enum Verdict {
    case certain
    /// By the form of its values. The program may have added operations of its own.
    case likely
    /// Its values are keys and names, which any program may have.
    case unknown
    case foreign
  }

  /// How many values of each log are looked at.
  static let sampleCount = 64

  private var read: [Fixed32: (length: UInt64, values: Int)] = [:]
  private var systemKeys = SystemKeys()
  private var isCertain = false
  /// The values that only a registry would write, those that it would not write, and those that are just a key or a name.
  private var (fitting, foreign, common) = (0, 0, 0)
  /// Whether the indexers have signed what the registry's rule makes of common values; nil until that was tried.
  private var isConfirmed: Bool?

  /// Looks at what the logs have gained since the last call.
  mutating func verdict(on logs: OpenLogs) -> Verdict {
    isCertain = isCertain || logs.areOfNodes
    for log in logs.inputs where !isCertain { sample(log, from: logs.start?.length(of: log.key) ?? 0) }
    if isCertain { return .certain }
    if fitting + foreign > 0 { return fitting > foreign ? .likely : .foreign }
    if common == 0 || logs.start != nil { return .likely }
    isConfirmed = isConfirmed ?? (try? confirm(logs))
    return isConfirmed == true ? .likely : .unknown
  }

  /// The registry's operation that has exactly these bytes.
  static func operation(exactly value: [UInt8]) -> DatabaseOperation? {
    guard let operation = try? Definition.registry.operation(value), (try? operation.encoded()) == value else {
      return nil
    }
    return switch operation {
    case .addWriter(let key), .addPlainWriter(let key), .removeWriter(let key): Fixed32(key) == nil ? nil : operation
    default: operation
    }
  }

  private mutating func sample(_ log: any CausalLog, from start: UInt64) {
    var (length, values) = read[log.key] ?? (start, 0)
    var messages = log.storedMessages(after: length).makeIterator()
    while length < log.length, values < Self.sampleCount {
      let end = log.length
      let next = messages.next()
      length = next?.length ?? end
      guard let message = next?.message else { break }
      systemKeys.note(message, of: log.key)
      if let value = message.value {
        values += 1
        count(value)
      }
    }
    read[log.key] = (length, values)
  }

  private mutating func count(_ value: [UInt8]) {
    switch Self.operation(exactly: value) {
    case .setSchema(_, let text), .extend(_, let text):
      if (try? Definition(text: text)) != nil { isCertain = true } else { foreign += 1 }
    case .change(let change) where change.kind == .put: fitting += 1
    case .write(let changes) where !changes.isEmpty, .edit(let changes) where !changes.isEmpty: fitting += 1
    case .model, .once, .configure, .resolve: fitting += 1
    case nil: foreign += 1
    default: (common, isConfirmed) = (common + 1, nil)
    }
  }

  private func confirm(_ logs: OpenLogs) throws -> Bool {
    guard let bootstrap = try IndexerSearch(logs: logs, systemKeys: systemKeys).bootstrap else { return false }
    var replayed = try ReplayedBase(logs, bootstrap: bootstrap, RegistryApplication())
    try replayed.run()
    // A new system core has no signatures yet, but its key depends on all that came before.
    return try replayed.base.agreesWithSigners()
      ?? (systemKeys.all.count > 1 && systemKeys.all.contains(replayed.base.systemKey))
  }
}
