public enum RecordFraming: Sendable, Hashable {
  /// Each record ends with a line feed, which is not part of it; the last line may lack it. A carriage return before
  /// the line feed is kept, since records are raw bytes.
  case lines
  /// Each record ends with a NUL byte, which is not part of it; the last one may lack it.
  case nul
  /// A compact-encoding uint with its length precedes each record: 1 byte up to 0xfc, else `fd`, `fe` or `ff` and 2, 4
  /// or 8 bytes little endian.
  case lengthPrefixed
  /// The whole stream is one record.
  case whole
  /// Lines of text in UTF-8, UTF-16 or UTF-32, with or without a byte order mark, ended by LF, CR LF or CR. The records
  /// are UTF-8.
  case textLines
  /// A whole text in any of these encodings, as one record in UTF-8. Invalid UTF-8 is refused.
  case text
}
