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
  /// Lines of text, ended by LF, CR LF or CR, as ``TextDecoder`` converts them. The caller checks that a line is UTF-8.
  case textLines
  /// A whole text, converted likewise, as one record. Invalid UTF-8 is refused.
  case text
}
