/// A message from `ab-linearize` to a program.
public enum ApplyRequest: Sendable, Hashable {
  /// The first message. The program answers with ``ApplyReply/hello(_:)``.
  case hello(ApplyOffer)
  /// Nodes to apply. The program answers with ``ApplyReply/answer(_:)``.
  case batch(ApplyBatch)
  /// The response to ``ApplyReply/get(_:)``.
  case block(ApplyBlocks)
}

public enum ApplyReply: Sendable, Hashable {
  case hello(ApplyHello)
  /// The changes for the nodes of the batch.
  case answer(ApplyAnswer)
  /// A request for blocks of a view, allowed while a batch is unanswered.
  case get(ApplyGet)
}

/// The kind of nodes and views that a program will receive.
public enum ApplyMode: String, Sendable, Hashable, CaseIterable {
  /// A base with consensus: `ab-linearize follow`.
  case base
  /// A classic view: `ab-linearize view`.
  case classic
}

/// The first line to a program.
public struct ApplyOffer: Sendable, Hashable {
  public var version: UInt64
  public var mode: ApplyMode
  /// The views named on the command line; empty to let the program choose.
  public var views: [String]

  public init(version: UInt64 = ApplyLimits.version, mode: ApplyMode, views: [String] = []) {
    self.version = version
    self.mode = mode
    self.views = views
  }
}

/// The first line from a program.
public struct ApplyHello: Sendable, Hashable {
  /// The protocol version of the program.
  public var version: UInt64
  public var values: ApplyEncoding
  /// The encoding of blocks in batches, answers and responses.
  public var blocks: ApplyEncoding
  /// The views of the program, in order; nil to use those of the command line.
  public var views: [String]?
  /// The maximum number of nodes that it accepts in one batch.
  public var limit: UInt64?

  public init(
    version: UInt64 = ApplyLimits.version, values: ApplyEncoding = .hex, blocks: ApplyEncoding? = nil,
    views: [String]? = nil, limit: UInt64? = nil
  ) {
    self.version = version
    self.values = values
    self.blocks = blocks ?? values
    self.views = views
    self.limit = limit
  }
}

/// Nodes in order, and the state of the views before them.
public struct ApplyBatch: Sendable, Hashable {
  public struct View: Sendable, Hashable {
    public var name: String
    public var length: UInt64
    /// The last block; nil in an empty view.
    public var last: [UInt8]?

    public init(name: String, length: UInt64, last: [UInt8]?) {
      self.name = name
      self.length = length
      self.last = last
    }
  }

  /// The number of the batch in this run, counted from 1.
  public var id: UInt64
  /// Whether the views differ from the result of the program's last answer, so that it must discard its state.
  public var isResuming: Bool
  public var views: [View]
  public var nodes: [ApplyNode]

  public init(id: UInt64, isResuming: Bool, views: [View], nodes: [ApplyNode]) {
    self.id = id
    self.isResuming = isResuming
    self.views = views
    self.nodes = nodes
  }
}

public struct ApplyAnswer: Sendable, Hashable {
  /// The number of the batch, if the program repeats it.
  public var id: UInt64?
  /// One result for each node, in order.
  public var results: [ApplyResult]

  public init(id: UInt64? = nil, results: [ApplyResult]) {
    self.id = id
    self.results = results
  }
}

/// Requests blocks of a view as it was before the batch.
public struct ApplyGet: Sendable, Hashable {
  /// The name of the view; nil for the first one.
  public var view: String?
  public var index: UInt64
  public var count: UInt64

  public init(view: String? = nil, index: UInt64, count: UInt64 = 1) {
    self.view = view
    self.index = index
    self.count = count
  }
}

public struct ApplyBlocks: Sendable, Hashable {
  public var view: String
  public var index: UInt64
  /// The blocks. Fewer than requested when they are large, and none after the end of the view.
  public var blocks: [[UInt8]]

  public init(view: String, index: UInt64, blocks: [[UInt8]]) {
    self.view = view
    self.index = index
    self.blocks = blocks
  }
}

public enum ApplyLimits {
  public static let version: UInt64 = 1
  /// The maximum length in bytes of a line that a program writes.
  public static let lineByteCount = 64 << 20
  public static let nodeCount = 1024
  /// A batch ends with the node that brings its values to this size in bytes.
  public static let batchByteCount = 1 << 20
  /// A block line ends with the block that brings it to this size in bytes.
  public static let blocksByteCount = 1 << 20
  public static let blockCount: UInt64 = 4096
  /// The maximum number of requests for blocks during one batch.
  public static let getCount = 1 << 20
  public static let viewCount = 64
  public static let viewNameByteCount = 128
  public static let blockByteCount = 15_728_640
}
