import CompactEncoding

/// The tree hash of the view's log at the last commit, to notice changes by other programs.
///
/// Stored with the log under the key `tree`: 32 bytes ``AppliedState/digest`` of the matching state ‖ 32 bytes hash of
/// the tree's roots. A mark that does not match the last state is ignored.
struct AppliedMark {
  static let key = Array("tree".utf8)

  var digest: Fixed32
  var treeHash: Fixed32
}

extension AppliedMark: CompactEncodable, CompactDecodable {
  func encode(into writer: inout Writer) {
    writer.fixed32(digest)
    writer.fixed32(treeHash)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    digest = try reader.fixed32()
    treeHash = try reader.fixed32()
  }
}
