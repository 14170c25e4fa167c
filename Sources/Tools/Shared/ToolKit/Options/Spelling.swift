/// Suggests the word that the user probably meant.
public enum Spelling {
  /// The word of `known` that is nearest to `word`, or nil when none is near. At most two letters, and about a third of
  /// the word, may be missing, added, wrong, or swapped with their neighbour.
  public static func nearest(to word: String, in known: [String]) -> String? {
    let limit = min(2, max(1, word.utf8.count / 3))
    return known.map { (word: $0, distance: distance(Array(word.utf8), Array($0.utf8))) }
      .filter { $0.distance <= limit }.min { $0.distance < $1.distance }?.word
  }

  /// The edit distance: how many letters must be inserted, deleted, replaced, or swapped with their neighbour.
  package static func distance(_ a: [UInt8], _ b: [UInt8]) -> Int {
    guard a.count <= 64, b.count <= 64 else { return .max }
    var rows = [Array(0...b.count)]
    for i in 0..<a.count {
      var row = [i + 1]
      for j in 0..<b.count {
        var best = min(rows[i][j + 1] + 1, row[j] + 1, rows[i][j] + (a[i] == b[j] ? 0 : 1))
        if i > 0, j > 0, a[i] == b[j - 1], a[i - 1] == b[j] { best = min(best, rows[i - 1][j - 1] + 1) }
        row.append(best)
      }
      rows.append(row)
    }
    return rows[a.count][b.count]
  }
}
