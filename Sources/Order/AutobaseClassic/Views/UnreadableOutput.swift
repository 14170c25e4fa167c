public import ByteCoding

/// An output that an update could not use, because a block that it needed is missing or invalid.
public struct UnreadableOutput {
  /// The key of the output.
  public let key: Fixed32
  /// The error. A `LogError.blockNotAvailable` names a block to fetch.
  public let error: any Error
}
