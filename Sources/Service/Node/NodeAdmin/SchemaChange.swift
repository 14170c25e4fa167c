import Autobase
package import ByteCoding
package import Definitions
import Hypercore
import Hyperschema
import Registry
import RegistryNode

/// Changes the schema of a database: `set-schema`, `extend` or `drop`, its signature, and then the steps that fill new indexes
/// and empty what is dropped.
///
/// The view tells what remains to do, so any writer can go on after an interruption.
package struct SchemaChange: Sendable {
  package enum Outcome: Sendable {
    case done
    /// A concurrent change has taken this version number, or has changed the records of a drop.
    case lost
    /// The wait for a signature has ended in vain. The text tells the user for which one.
    case unsigned(String)
  }

  private enum Step {
    /// The text says what is not signed yet.
    case wait(String)
    case reindex, lost, done
  }

  package let definition: Definition
  /// The operation that the caller appends first; nil if the database has the definition already.
  package let operation: DatabaseOperation?
  /// The ticket of ``operation``, once it is appended.
  package var ticket: Ticket?
  /// For a drop, the name that the collection has afterwards.
  package private(set) var droppedName: String?
  private var isSigned = false
  /// The length of the view after the last step.
  private var length = UInt64.max

  /// - Parameter present: the newest definition, signed or not.
  /// - Throws: ``DescriptionError``.
  package init(_ description: Description, after present: Definition) throws {
    let next = try present.changed(to: description)
    guard !next.meansTheSame(as: present) else {
      (definition, operation) = (present, nil)
      return
    }
    try next.requireCallable(after: present)
    let make = present.isRegistry ? DatabaseOperation.extend : DatabaseOperation.setSchema
    (definition, operation) = (next, make(present.asParent, next.text))
  }

  /// - Parameters:
  ///   - collection: one that is dropped already, to go on with its drop.
  ///   - hash: that of the records, if they must stay as they are.
  package init(dropping collection: RecordCollection, ifRecords hash: Fixed32?, after present: Definition) throws {
    let builtIn = present.isRegistry ? Definition.registry.specification.schema.types.map(\.fullName) : []
    let next = try collection.isDropped ? nil : present.dropping(collection, keeping: builtIn)
    definition = next ?? present
    droppedName = definition.droppedCollections.first { $0.id == collection.id }?.name
    operation = next.map { .drop(parent: present.asParent, text: $0.text, records: hash?.bytes ?? []) }
  }

  /// Waits until no member lacks a program of the new schema, or the time is over. Members report new programs with a delay.
  package func awaitPrograms(on host: some SchemaHost, timeout: Duration) async throws {
    let deadline = ContinuousClock.now + timeout
    while try await host.read({ try !ProgramShortage(definition, at: $0).lacking.isEmpty }) {
      guard .now < deadline, try await host.pause() else { return }
    }
  }

  /// Waits until the appended change is signed, and then fills its indexes.
  ///
  /// - Parameter timeout: the limit for each signature.
  package func finish(on host: some SchemaHost, timeout: Duration) async throws -> Outcome {
    var (change, deadline) = (self, ContinuousClock.now + timeout)
    while true {
      let step: Step
      (step, change) = try await host.read { [change] node in
        var next = change
        return (try next.step(at: node), next)
      }
      switch step {
      case .done: return .done
      case .lost: return .lost
      case .reindex:
        try await host.reindex()
        deadline = .now + timeout
      case .wait(let subject):
        guard .now < deadline, try await host.pause() else { return .unsigned("\(subject), but not signed yet") }
      }
    }
  }

  private mutating func step(at node: RegistryNode) throws -> Step {
    let view = try node.base.view(RegistryView.name)
    if !isSigned {
      // The change may have lost together with the definition before it.
      let isRefused = try ticket.map { try node.records.at(view.signedLength)?.refusal(of: $0) != nil }
      guard try isRefused == true || node.definition().version >= definition.version else {
        return .wait("version \(definition.version) of the schema is recorded")
      }
      // Several operators may set the same description at once.
      if try !node.definition().meansTheSame(as: definition),
        try ticket.map({ try node.records.refusal(of: $0) != nil }) ?? true
      {
        return .lost
      }
      isSigned = true
    }
    let wait = Step.wait(
      "the latest step in \(droppedName != nil ? "deleting the records" : "filling the indexes") is recorded")
    guard try node.records.needsReindex() else {
      return try node.records.at(view.signedLength)?.needsReindex() == false ? .done : wait
    }
    // Each step is signed before the next, so that other writes are not starved and a reordering repeats few steps.
    length = min(length, view.length)
    guard view.signedLength >= length else { return wait }
    length = .max
    return .reindex
  }
}
