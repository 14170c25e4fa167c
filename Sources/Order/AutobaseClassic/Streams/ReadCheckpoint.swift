public import ByteCoding

/// The position of a read stream: for each input that it knows, the number of entries that were read.
///
/// Unlike a ``LengthClock``, it distinguishes an input of which nothing was read from an unknown one.
public struct ReadCheckpoint: Hashable, Sendable {
  private var positions: [Fixed32: UInt64] = [:]

  /// Makes a checkpoint at the start.
  public init() {}

  /// Makes a checkpoint from its positions. If a key is repeated, the last one counts.
  public init(_ entries: some Sequence<(key: Fixed32, length: UInt64)>) {
    for entry in entries { positions[entry.key] = entry.length }
  }

  /// The number of entries that were read from an input; nil when the stream does not know the input.
  public subscript(_ key: Fixed32) -> UInt64? {
    get { positions[key] }
    set { positions[key] = newValue }
  }

  /// The positions, in the byte order of the keys.
  public var entries: [(key: Fixed32, length: UInt64)] {
    positions.sorted { $0.key < $1.key }.map { (key: $0.key, length: $0.value) }
  }
}
