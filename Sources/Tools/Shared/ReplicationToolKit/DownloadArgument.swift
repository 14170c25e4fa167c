import ArgumentParser
package import Replication
import ToolKit

/// The blocks to download: `all`, `head`, or ranges separated by commas.
package struct DownloadArgument: ExpressibleByArgument, Hashable {
  package let policy: DownloadPolicy
  private let text: String

  /// An upper bound for the length of any log.
  package static let end: UInt64 = 1 << 53

  package static let all = DownloadArgument(policy: .everything, text: "all")

  private init(policy: DownloadPolicy, text: String) {
    self.policy = policy
    self.text = text
  }

  package init?(argument: String) {
    switch argument {
    case "all": self.init(policy: .everything, text: argument)
    case "head": self.init(policy: .head, text: argument)
    default:
      var ranges: [Range<UInt64>] = []
      for part in argument.split(separator: ",", omittingEmptySubsequences: false) {
        // The length of the log is unknown before the download, so a range cannot count from its end.
        guard !part.contains("-"), let range = BlockRange(argument: String(part))?.resolve(length: Self.end) else {
          return nil
        }
        ranges.append(range)
      }
      self.init(policy: .ranges(ranges), text: argument)
    }
  }

  package var defaultValueDescription: String { text }
}
