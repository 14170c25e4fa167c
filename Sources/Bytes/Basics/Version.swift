package enum Version {
  /// Semantic version of all tools; they are released together.
  package static let current = "0.7.0"
}
