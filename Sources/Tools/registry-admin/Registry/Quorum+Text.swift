import CompactEncoding
import JSON
import RegistryNode
import ToolKit

extension Quorum {
  func object(_ options: OutputOptions) -> JSON {
    func names(_ keys: [Fixed32]) -> JSON { .array(keys.map { .string(options.text($0)) }) }
    return [
      "phase": .string(phase.rawValue), "indexers": names(indexers), "needed": .integer(Int64(needed)),
      "up": names(up), "down": names(down), "reached": .bool(isReached),
    ]
  }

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
