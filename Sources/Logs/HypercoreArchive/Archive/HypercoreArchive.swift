/// # Hypercore archive
///
/// Stores logs in one file or pipe: compressed, with everything that is needed to check each block against the log's
/// key, and readable at any position.
///
/// A file is a series of zstd frames, each with a checksum, and a seek table (``SeekTable``), so that `zstd -d` unpacks
/// it. Each frame is a *section*. A section depends only on the log and its blocks, so that two archives of the same
/// log at the same length are equal byte by byte.
///
/// | section | content |
/// |---|---|
/// | header | `"hc-archive"` (10 bytes) ‖ `uint` version, 1 |
/// | log | `"L"` ‖ flags(1) ‖ key(32) ‖ [01: `string` name] ‖ [02: `buffer` manifest] ‖ `uint` fork ‖ `uint` length ‖ `array` roots ‖ [04: `buffer` signature] |
/// | blocks | `"B"` ‖ `uint` number of the log ‖ `uint` first block ‖ `uint` count ‖ `array` proof ‖ count × `uint` size ‖ the blocks |
/// | end | `"E"` ‖ `uint` number of logs ‖ for each log: `uint` number of block sections ‖ for each of them: `uint` blocks left out before it ‖ `uint` count |
///
/// The header comes first, then each log, followed by its blocks in order, then the end. Flag 08 of a log says that all
/// of its blocks follow. Without it some may be missing, as in a log that was downloaded only in part. Numbers,
/// strings, buffers and arrays are compact-encoded, nodes are `uint index ‖ uint size ‖ hash(32)`.
///
/// The key proves a log section: it is the hash of the manifest, and the signature covers the tree with these roots.
/// The roots in turn prove each block section on its own, with the proof of ``RangeProof``. So damage can be located, a
/// reader need not keep anything between sections, and a single block from the middle of the file can be trusted as
/// much as the whole archive.
///
/// A section contains about 1 MiB of blocks, or a single larger block. Sections of more than 64 MiB are refused. Blocks
/// are archived as they are stored: those of encrypted logs stay encrypted.
///
/// ``ArchiveWriter`` writes sections and ``LogExport`` a log. ``ArchiveReader`` reads and checks a stream, and
/// ``ArchiveImport`` imports it into a store. ``ArchiveFile`` reads blocks from the middle of a file.
///
/// Writing and reading take constant memory, apart from about 20 bytes per section for the tables at the end.
public enum HypercoreArchive {
  /// The version of the format that is written, and the newest one that can be read.
  public static let version: UInt64 = 1
  static let magic = Array("hc-archive".utf8)
  static let sectionLimit = 64 << 20
  /// The size at which a section of blocks ends, in bytes.
  static let sectionSize = 1 << 20
  static let sectionBlockLimit = 1 << 16

  /// The first byte of a section that is not the header.
  enum Kind {
    static let log = UInt8(ascii: "L")
    static let blocks = UInt8(ascii: "B")
    static let end = UInt8(ascii: "E")
  }
}
