import ByteCoding

/// The log that a written block comes from.
protocol BlockOrigin: AnyObject {
  var key: Fixed32 { get }
  var fork: UInt64 { get }
  /// The name or key that the user gave.
  var text: String { get }
}
