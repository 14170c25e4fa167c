/// A kind of file that people give where text is expected, known by its first bytes.
struct BinaryFormat: Equatable, Sendable {
  let signature: [UInt8]
  /// What such a file is, after "it is".
  let name: String
  /// How to get text from it.
  let hint: String

  static let all = [
    BinaryFormat(
      signature: [0x50, 0x4b, 3, 4], name: "a spreadsheet (.xlsx, .ods) or a zip archive",
      hint: "save a spreadsheet as CSV in UTF-8; `unzip -p FILE` unpacks an archive"),
    BinaryFormat(
      signature: [0xd0, 0xcf, 0x11, 0xe0], name: "a spreadsheet (.xls) or another Office file",
      hint: "save it as CSV in UTF-8"),
    compressed([0x1f, 0x8b], by: "gzip"), compressed([0x28, 0xb5, 0x2f, 0xfd], by: "zstd"),
    compressed([0xfd, 0x37, 0x7a, 0x58, 0x5a], by: "xz"), compressed(Array("BZh91AY&SY".utf8), by: "bzip2"),
    BinaryFormat(signature: [0x37, 0x7a, 0xbc, 0xaf], name: "a 7-Zip archive", hint: "unpack it first"),
    data("PAR1\u{15}", "a Parquet file"), data("ARROW1\0", "an Arrow file"),
    data("SQLite format 3\0", "an SQLite database"),
  ]

  private static func compressed(_ signature: [UInt8], by program: String) -> BinaryFormat {
    BinaryFormat(signature: signature, name: "compressed with \(program)", hint: "`\(program) -dc FILE` unpacks it")
  }

  private static func data(_ signature: String, _ name: String) -> BinaryFormat {
    BinaryFormat(signature: Array(signature.utf8), name: name, hint: "export its rows as CSV or JSON")
  }
}
