public enum Version {
  /// Semantic version of all tools; they are released together.
  public static let current = "0.2.0"
}
