import Autobase
import AutobaseClassic
import ByteCoding
import Hyperbee
import Hypercore
import JSON
import Registry

/// A value as the operation of a database.
struct ShownOperation {
  let name: String
  let request: JSON
  /// The database that has the operation; nil if the files of another program describe it.
  var definition: Definition?

  var text: String { "\(name) \(request.text())" }
  var json: JSON { ["name": .string(name), "request": request] }
}

/// Decodes the values of a base as operations, by the definition in its view or in its log entries. A later definition
/// reads all earlier operations. Without one it takes the registry's, so only ``ValueDecoder`` may show what it finds.
struct OperationNames {
  /// Nil for a base that is no database.
  private let initial: Definition?
  /// The definitions that log entries have set, with their places in the order. Only the records tell whether a drop held, so
  /// it changes no names, and its hash is one more that the next definition may have as its parent.
  private var later: [(place: UInt64, definition: Definition, drops: [Fixed32])] = []

  /// - Parameter view: the database in the state after which the logs begin.
  init(after view: (any ReadableLog)? = nil) {
    initial = view.flatMap { try? DatabaseView($0, initial: .registry).definition() } ?? .registry
  }

  /// For a base that a store keeps.
  init(_ base: Autobase) {
    // After a fast-forward, the block with the definition may be missing.
    initial = (try? base.view(RegistryView.name)).map {
      (try? DatabaseView($0, initial: .registry).definition()) ?? .registry
    }
  }

  var definition: Definition? { later.last?.definition ?? initial }

  func callAsFunction(_ value: [UInt8]?) -> ShownOperation? {
    guard let value, let shown = definition?.shown(value) else { return nil }
    return ShownOperation(name: shown.name, request: shown.request, definition: definition)
  }

  /// Takes the value at a place in the order. Forgets those that were noted at this place and later ones.
  mutating func note(_ value: [UInt8]?, at place: UInt64) {
    while let last = later.last, last.place >= place { later.removeLast() }
    guard let present = definition, let (parent, text, extends) = Self.schema(in: value),
      case let drops = later.last?.drops ?? [],
      extends ?? present.isRegistry == present.isRegistry
        ? parent == present.asParent || drops.contains(parent) : place == 0,
      let definition = try? Definition(text: text)
    else { return }
    later.append(extends == nil ? (place, present, drops + [definition.hash]) : (place, definition, []))
  }

  /// Takes the definitions in logs whose values are not read in order.
  ///
  /// - Parameter place: that of a log entry; nil if it is not known.
  mutating func note(_ logs: [any CausalLog], place: (Checkout) -> Int?) {
    let isRegistry = initial?.isRegistry == true && !Self.beginsWithSchema(logs)
    var found: [(place: Int, value: [UInt8])] = []
    for log in logs {
      for (length, message) in log.storedMessages() {
        guard let value = message.value, let schema = Self.schema(in: value), schema.extends ?? isRegistry == isRegistry
        else {
          continue
        }
        found.append((message.heads.isEmpty ? 0 : place(Checkout(key: log.key, length: length)) ?? .max, value))
      }
    }
    for (rank, item) in found.sorted(by: { $0.place < $1.place }).enumerated() { note(item.value, at: UInt64(rank)) }
  }

  /// Whether the first log entry of a base is among the logs, and defines a database.
  static func beginsWithSchema(_ logs: [any CausalLog]) -> Bool {
    logs.contains { log in log.message(1).map { $0.heads.isEmpty && schema(in: $0.value)?.extends == false } == true }
  }

  private static let starts = [DatabaseOperation.Common.setSchema, .extend, .drop].map { prefixed($0.rawValue, []) }

  /// - Returns: with nil for `extends` in a drop, which any database can have.
  private static func schema(in value: [UInt8]?) -> (parent: Fixed32, text: [UInt8], extends: Bool?)? {
    guard let value, starts.contains(where: value.starts) else { return nil }
    return switch try? Definition.registry.operation(value) {
    case .setSchema(let parent, let text): (parent, text, false)
    case .extend(let parent, let text): (parent, text, true)
    case .drop(let parent, let text, _): (parent, text, nil)
    default: nil
    }
  }
}

extension CausalLog {
  /// The log entry with this length; nil if it is not here, or not that of a writer.
  func message(_ length: UInt64) -> OplogMessage? {
    length > 0 && length <= self.length ? try? OplogMessage(decoding: block(at: length - 1)) : nil
  }

  /// The log entries after a length that are here, with their lengths. A gap takes one step, however long it is.
  func storedMessages(after start: UInt64 = 0) -> UnfoldSequence<(length: UInt64, message: OplogMessage), UInt64> {
    sequence(state: start) { [self] next -> (length: UInt64, message: OplogMessage)? in
      while next < length {
        next += 1
        if let message = message(next) { return (next, message) }
        // If the store fails, trying the next block does no harm. The command reports the failure when it orders the log.
        next = (try? skippingGap(in: next..<max(next, length)) ?? length) ?? next
      }
      return nil
    }
  }
}
