import Basics
import Glibc

/// A file in the store by which the last backup tells `status` of a problem, whether or not a node runs.
package enum BackupNotice {
  private static let name = "/backup.note"

  /// Writes the notice, or removes it if `text` is nil.
  package static func leave(_ text: String?, in directory: String) {
    if let text { replaceStateFile(directory + name, with: Array(text.utf8)) } else { unlink(directory + name) }
  }

  static func wait(in directory: String) -> NodeWait? {
    guard let bytes = readStateFile(directory + name), !bytes.isEmpty else { return nil }
    return NodeWait(.backup, "an operator: " + SafeText.line(String(decoding: bytes, as: UTF8.self)))
  }
}
