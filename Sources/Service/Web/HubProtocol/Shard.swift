package import ByteCoding

/// Says which chunks make up each file of an upload by Xet. It is records of 48 bytes, with little-endian numbers:
///
/// | record | bytes |
/// |---|---|
/// | first | 32 that begin with `HFRepoMetaData`; u64 version, 2; 8 unused |
/// | the head of a file | 32 unused; u32 flags; u32 count; 8 unused |
/// | `count` ranges | 32 name of a xorb; 4 unused; u32 size; u32 first chunk; u32 chunk after the last |
/// | with flag 2³¹, `count` more | unused |
/// | with flag 2³⁰, one more | 32 SHA-256 of the file; 16 unused |
/// | after the last file | 32 times `ff`; 16 unused. The rest is not needed |
///
/// Names and hashes are four u64, so each group of 8 bytes is reversed.
package struct Shard {
  /// What describes the files may have this size. The rest is not kept.
  package static let maximumByteCount = 16 << 20

  package struct Piece {
    package let xorb: Fixed32
    package let byteCount: UInt32
    package let chunks: Range<Int>
  }

  package struct File {
    package fileprivate(set) var pieces: [Piece] = []
    package fileprivate(set) var hash: Fixed32?

    package var byteCount: UInt64 { pieces.reduce(0) { $0 + UInt64($1.byteCount) } }
  }

  package private(set) var files: [File] = []

  package init(_ bytes: [UInt8]) throws(HubError) {
    var rest = bytes[...]
    func record() throws(HubError) -> [UInt8] {
      guard rest.count >= 48 else {
        throw .bad("the upload's list of files (its Xet shard) is truncated, or exceeds 16 MiB")
      }
      defer { rest = rest.dropFirst(48) }
      return Array(rest.prefix(48))
    }
    func number(_ record: [UInt8], _ start: Int) -> UInt32 {
      record[start..<start + 4].reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }
    func hash(_ record: [UInt8]) -> Fixed32 { Fixed32((0..<32).map { record[$0 ^ 7] }) ?? Fixed32() }
    let first = try record()
    guard first.starts(with: "HFRepoMetaData".utf8), number(first, 32) == 2 else {
      throw .bad("the upload's list of files is invalid: the request body is not a Xet shard of version 2")
    }
    while case let head = try record(), head[..<32].contains(where: { $0 != 0xff }) {
      let (flags, count) = (number(head, 32), number(head, 36))
      var file = File()
      for _ in 0..<count {
        let range = try record()
        let (start, end) = (Int(number(range, 40)), Int(number(range, 44)))
        guard start < end else {
          throw .bad("the upload's list of files (its Xet shard) is invalid: it contains an empty range of chunks")
        }
        file.pieces.append(Piece(xorb: hash(range), byteCount: number(range, 36), chunks: start..<end))
      }
      if flags & 1 << 31 != 0 { for _ in 0..<count { _ = try record() } }
      if flags & 1 << 30 != 0 { file.hash = hash(try record()) }
      files.append(file)
    }
  }
}
