import Database

/// Rules out rows by their searchable text and their abbreviated keys, without decoding their records.
struct RowPrefilter: Sendable {
  let search: TextSearch?
  /// A test for each supported condition, with the byte offset of its field among the abbreviated keys of a row.
  private let tests: [(offset: Int, test: AbbreviatedKey.Test)]
  private let hasAllConditions: Bool

  var hasTests: Bool { !tests.isEmpty }

  /// Fails if the prefilter could rule out no row.
  ///
  /// - Parameter collection: by which the rows were made.
  init?(_ search: TextSearch?, _ conditions: [Criterion] = [], of collection: RecordCollection? = nil) {
    self.search = search
    tests = conditions.compactMap { condition in
      guard let place = collection?.fields.firstIndex(of: condition.field), let test = AbbreviatedKey.Test(condition)
      else {
        return nil
      }
      return (8 * place, test)
    }
    hasAllConditions = tests.count == conditions.count
    if search == nil, tests.isEmpty { return nil }
  }

  /// Whether the conditions hold for a row; nil when only its record can tell.
  func verdict(_ abbreviations: ArraySlice<UInt8>) -> Bool? { abbreviations.withUnsafeBytes { verdict($0) } }

  /// Whether the conditions may hold for any row of a chunk.
  func passesAny(of abbreviations: ArraySlice<UInt8>, rowCount: Int) -> Bool {
    abbreviations.withUnsafeBytes { all in (0..<rowCount).contains { verdict(all, $0, of: rowCount) != false } }
  }

  /// The number of matching rows in a chunk; nil when abbreviated keys alone cannot decide each row.
  func count(in abbreviations: ArraySlice<UInt8>, rowCount: Int) -> Int? {
    guard search == nil else { return nil }
    return abbreviations.withUnsafeBytes { all in
      var count = 0
      for row in 0..<rowCount {
        guard let holds = verdict(all, row, of: rowCount) else { return nil }
        count += holds ? 1 : 0
      }
      return count
    }
  }

  @inline(__always)
  private func verdict(_ all: UnsafeRawBufferPointer, _ row: Int, of rowCount: Int) -> Bool? {
    let size = all.count / rowCount
    return verdict(UnsafeRawBufferPointer(rebasing: all[row * size..<(row + 1) * size]))
  }

  @inline(__always)
  private func verdict(_ row: UnsafeRawBufferPointer) -> Bool? {
    var isSure = hasAllConditions
    for (offset, test) in tests {
      let abbreviation =
        offset + 8 <= row.count ? row.loadUnaligned(fromByteOffset: offset, as: UInt64.self) : AbbreviatedKey.unknown
      switch test.holds(for: abbreviation) {
      case false?: return false
      case true?: break
      case nil: isSure = false
      }
    }
    return isSure ? true : nil
  }
}
