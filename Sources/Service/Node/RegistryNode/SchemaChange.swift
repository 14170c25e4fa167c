import Autobase
package import Definitions
import Hypercore
import Registry

/// Changes the schema of a database: `set-schema` or `extend`, its signature, and then the steps that fill new indexes and empty
/// dropped ones. Its owner appends and waits.
///
/// The view tells what remains to do, so any writer can go on after an interruption.
package struct SchemaChange: Sendable {
  package enum Step: Sendable {
    /// Ask again later. The text says what is not signed yet.
    case wait(String)
    /// Append `reindex`.
    case reindex
    /// Another definition has become the one of this version.
    case lost
    case done
  }

  package let definition: Definition
  /// What to append first; nil if the database has the definition already.
  package let operation: DatabaseOperation?
  /// Of that operation.
  package var ticket: Ticket?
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

  package mutating func step(at node: RegistryNode) throws -> Step {
    let view = try node.base.view(RegistryView.name)
    if !isSigned {
      // It may have lost together with the definition before it.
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
    let wait = Step.wait("the newest step of filling the indexes is recorded")
    guard try node.records.needsReindex() else {
      return try node.records.at(view.signedLength)?.needsReindex() == false ? .done : wait
    }
    // Each step is signed before the next one, so that other writes get their turn, and no reordering repeats many.
    length = min(length, view.length)
    guard view.signedLength >= length else { return wait }
    length = .max
    return .reindex
  }
}
