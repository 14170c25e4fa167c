import JSON

/// The reply to `writes.prepare`. A caller with several servers asks that before it writes: the reply is marked as
/// unconfirmed if the node has no majority.
package struct WriteTerms: Sendable {
  /// Whether the caller may give ids to writes whose user has not asked for them.
  package let allowsIDs: Bool

  package init(allowsIDs: Bool) { self.allowsIDs = allowsIDs }

  /// Any other reply, such as the status of an older node, allows no ids.
  package init(_ bytes: [UInt8]) { allowsIDs = (try? JSON(parsingExactly: bytes))?["ids"] == true }

  package var bytes: [UInt8] { (["ids": .bool(allowsIDs)] as JSON).utf8() }
}
