package import ByteCoding
import Glibc
import Registry
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

/// Asks nodes of a registry to fetch blocks of a drive that they lack, for this reader.
package final class Lender {
  private let drive: Fixed32
  /// The nodes that have not been asked, or have helped so far.
  private var nodes: [() throws -> NodeLink]
  private var link: NodeLink?

  package init(_ drive: Fixed32, nodes: [() throws -> NodeLink]) { (self.drive, self.nodes) = (drive, nodes) }

  // A reader on the node's store may need the blocks longer than this object.
  deinit { if link?.isOfStore == false { giveBack() } }

  /// Lets the node delete what it has lent.
  package func giveBack() { _ = try? link?.call(NodeMethod.lendBlocks.rawValue) }

  /// Waits until a node has the list of files, and the first of some blocks of the contents.
  ///
  /// - Returns: that node; nil when none gets them.
  package func lend(_ blocks: [Range<UInt64>]) -> NodeLink? {
    let request = LoanRequest(drive: drive, blocks: Array(blocks.prefix(LoanRequest.maximumRangeCount))).encoded()
    while let next = nodes.first {
      link = link ?? (try? next())
      if let link, wait(for: request, at: link) { return link }
      link = nil
      nodes.removeFirst()
    }
    return nil
  }

  private func wait(for request: [UInt8], at link: NodeLink) -> Bool {
    // A node says by itself when its peers give nothing.
    while let answer = try? link.call(NodeMethod.lendBlocks.rawValue, request).first.flatMap(LoanRequest.Answer.init) {
      guard answer == .notYet else { return answer == .ready }
      usleep(5_000)
    }
    return false
  }
}
