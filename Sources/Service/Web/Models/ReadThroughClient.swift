package import ByteCoding
import Registry
package import RegistryClient
import RegistryNode
import Transport

/// Asks nodes of a registry to fetch blocks of a drive that they lack, for this reader.
package final class ReadThroughClient {
  private let drive: Fixed32
  /// The nodes that have not been asked, or have helped so far.
  private var nodes: [() throws -> NodeClient]
  private var client: NodeClient?

  package init(_ drive: Fixed32, nodes: [() throws -> NodeClient]) { (self.drive, self.nodes) = (drive, nodes) }

  // A reader on the node's store may need the blocks longer than this object.
  deinit { if client?.isOfStore == false { giveBack() } }

  /// Ends the lease, so that the node may delete the blocks that it fetched for this reader.
  package func giveBack() { _ = try? client?.call(NodeMethod.lendBlocks.rawValue) }

  /// Waits until a node has the list of files, and the first of some blocks of the contents.
  ///
  /// - Returns: that node; nil when none gets them.
  package func lend(_ blocks: [Range<UInt64>]) -> NodeClient? {
    let request = ReadThroughRequest(drive: drive, blocks: Array(blocks.prefix(ReadThroughRequest.maximumRangeCount)))
    while let next = nodes.first {
      client = client ?? (try? next())
      if let client, wait(for: request, at: client) { return client }
      client = nil
      nodes.removeFirst()
    }
    return nil
  }

  private func wait(for request: ReadThroughRequest, at client: NodeClient) -> Bool {
    let bytes = request.encoded(waiting: client.timeoutMilliseconds / 4)
    // A node says by itself when its peers give nothing.
    while true {
      let asked = TransportLoop.now
      let answer = try? client.call(NodeMethod.lendBlocks.rawValue, bytes).first.flatMap(ReadThroughRequest.Answer.init)
      guard answer == .notYet else { return answer == .ready }
      NodeClient.pause(since: asked)
    }
  }
}
