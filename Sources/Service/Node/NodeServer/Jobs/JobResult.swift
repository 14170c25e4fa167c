/// What one run of a scheduled job has to report.
package struct JobResult: Sendable {
  /// Why the run failed; nil if it succeeded.
  package var failure: String?
  /// Whether the run could not begin, which only the operator can change.
  package var isFolderUnusable = false
  /// Whether a compaction has left old history, since a conflict or a member still needs it.
  package var isHeldBack = false
  /// What the run has added and deleted.
  package var summary: String?
  package var warnings: [String] = []
  package var hints: [String] = []

  package init(failure: String? = nil, isFolderUnusable: Bool = false) {
    (self.failure, self.isFolderUnusable) = (failure, isFolderUnusable)
  }
}
