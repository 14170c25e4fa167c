import CompactEncoding
import JSON
import ToolKit

/// The indexers that decide at one stage of a change of the indexers.
struct Quorum {
  enum Phase: String {
    case before, during, after
  }

  var phase: Phase
  var indexers: [Fixed32]
  var up: [Fixed32]
  var needed: Int { indexers.count / 2 + 1 }
  var isReached: Bool { up.count >= needed }
  var down: [Fixed32] { indexers.filter { !up.contains($0) } }

  func object(_ options: OutputOptions) -> JSON {
    func names(_ keys: [Fixed32]) -> JSON { .array(keys.map { .string(options.text($0)) }) }
    return [
      "phase": .string(phase.rawValue), "indexers": names(indexers), "needed": .integer(Int64(needed)),
      "up": names(up), "down": names(down), "reached": .bool(isReached),
    ]
  }
}

extension Quorum {
  /// The stages of replacing `lost` with `new`. One operation does it all, so that no other change can come in
  /// between.
  ///
  /// - Parameters:
  ///   - new: nil for a node that gets no vote.
  ///   - active: the indexers whose votes count now.
  ///   - next: the indexers whose votes count once all known entries are indexed.
  ///   - isKnown: whether `new` has written before. Its votes then count at once, otherwise from its first log entry.
  ///   - isUp: whether an indexer is up; also called for `new`.
  static func stages(
    replacing lost: Fixed32, by new: Fixed32?, active: [Fixed32], next: [Fixed32], isKnown: Bool,
    isUp: (Fixed32) -> Bool
  ) -> [Quorum] {
    func quorum(_ phase: Phase, _ indexers: [Fixed32]) -> Quorum {
      Quorum(phase: phase, indexers: indexers, up: indexers.filter(isUp))
    }
    let without = next.filter { $0 != lost && $0 != new }
    let after = without + [new].compactMap(\.self)
    return [quorum(.before, active), quorum(.during, isKnown ? after : without), quorum(.after, after)]
  }
}

extension Quorum {
  /// Prints which indexers decide at each stage.
  ///
  /// - Parameter new: the added node, if there is one.
  static func write(
    _ stages: [Quorum], _ evidence: Evidence, _ options: OutputOptions, new: Fixed32? = nil, to output: Output
  ) throws {
    var table = Table(("QUORUM", .left), ("INDEXERS", .right), ("NEEDED", .right), ("UP", .right), ("WHO", .left))
    for stage in stages {
      let who = stage.indexers.map { key in
        let notes = [
          evidence.nodes.name(key), key == new ? "new" : nil, key == evidence.localKey ? "local" : nil,
          stage.up.contains(key) ? nil : evidence.text(key),
        ].compactMap(\.self)
        return options.text(key).prefix(8) + (notes.isEmpty ? "" : " (\(notes.joined(separator: ", ")))")
      }
      table.add(
        stage.phase.rawValue, "\(stage.indexers.count)", "\(stage.needed)", "\(stage.up.count)",
        who.joined(separator: ", "))
    }
    try table.write(to: output)
  }
}
