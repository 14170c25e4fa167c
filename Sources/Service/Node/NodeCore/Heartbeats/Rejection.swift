package import ByteCoding

/// What a private node tells a peer that it does not admit: `privacy ‖ bool wasRemoved`. Such a peer gets no more cards
/// or logs, so it has no other way to learn either fact.
package struct Rejection: Sendable, Hashable {
  package var privacy = Privacy()
  /// Whether the sender knows the peer as a removed member.
  package var wasRemoved = false

  /// Whether the sender says that it knows of no removal. Release 0.6.0 sends no payload, so it says neither that nor
  /// that it is private.
  var deniesRemoval: Bool { privacy.isPrivate && !wasRemoved }
}

extension Rejection: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.value(privacy)
    writer.bool(wasRemoved)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (privacy, wasRemoved) = (try reader.value(), try reader.bool())
  }
}
