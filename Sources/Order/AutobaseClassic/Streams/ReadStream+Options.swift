extension ReadStream {
  /// The settings of a read stream.
  public struct Options: Sendable {
    /// Whether the stream continues with entries and inputs that are added later. If not, it ends where the inputs
    /// ended when it was opened.
    public var isLive = false
    /// Whether inputs that are not in the checkpoint are read from their current end, including inputs that are added
    /// later.
    public var isTail = false
    /// The position to resume from.
    public var checkpoint = ReadCheckpoint()
    /// Whether a missing entry is requested. If not, its input is skipped until the entry is stored.
    public var waits = true
    /// Whether entries that link to logs which are not inputs are first returned as ``Step/unresolved(_:)``.
    public var offersUnresolved = false
    /// Whether a stream that is not live reads inputs that are added after it was opened, and reads them completely.
    public var followsMembers = false
    /// Whether to return entries without a value.
    public var includesAcks = false

    /// By default, a stream reads the existing entries from the beginning.
    public init() {}
  }

  /// The result of a step.
  public enum Step: Hashable, Sendable {
    /// The next entry.
    case node(InputNode)
    /// The next entry, which depends on logs that are not inputs of the base. Add them if possible, and answer with
    /// ``ReadStream/resolve(_:)``.
    case unresolved(InputNode)
    /// Nothing at the moment. A live stream continues when an input grows or when inputs are added or removed.
    case waiting
    /// The stream has ended.
    case finished
  }
}
