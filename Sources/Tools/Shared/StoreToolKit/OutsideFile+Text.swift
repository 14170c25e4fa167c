public import Corestore
import ToolKit

extension Corestore.OutsideFile {
  /// Why the file does not have the blocks that the store needs of it, in one line; nil when it seems to have them.
  public var problem: String? {
    switch condition {
    case .sound: nil
    case .missing: "\(SafeText.line(path)) cannot be found, so its blocks count as missing"
    case .changed: "\(SafeText.line(path)) has changed, so its blocks count as missing"
    case .damaged: "\(SafeText.line(path)) has other bytes than the log"
    }
  }
}
