/// The few lines that a clone has in place of a large file, until git-lfs fetches that file.
package enum LFSPointer {
  package static let remedy = "run `git lfs pull` in the folder, and try again"

  private static let start = Array("version https://git-lfs.github.com/spec/".utf8)

  /// - Parameter read: gives at least the first so many bytes of the file.
  package static func isOne(byteCount: UInt64, _ read: (_ count: Int) throws -> [UInt8]) rethrows -> Bool {
    try (100...1_024).contains(byteCount) && read(start.count).starts(with: start)
  }
}
