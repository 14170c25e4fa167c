/// The conflicts that a person or a program asks for.
package struct ConflictSelection: Sendable {
  package var kind: ConflictKind?
  package var since: ConflictPosition?
  /// Whether only the open conflicts are wanted.
  package var isOpen: Bool

  package init(kind: ConflictKind? = nil, since: ConflictPosition? = nil, isOpen: Bool = false) {
    self.kind = kind
    self.since = since
    self.isOpen = isOpen
  }

  /// Whether a mark has the wanted kind and position. Its state is not in the mark.
  package func includes(_ mark: ConflictMark) -> Bool {
    if let kind, mark.kind != kind { return false }
    return since.map { mark.position > $0 } ?? true
  }
}
