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
    let names = evidence.nodes.shortNames(options)
    var table = Table(("QUORUM", .left), ("INDEXERS", .right), ("NEEDED", .right), ("UP", .right), ("WHO", .left))
    for stage in stages {
      let who = stage.indexers.map { key -> String in
        let notes = [
          evidence.nodes.name(key), key == new ? "new" : nil, key == evidence.localKey ? "local" : nil,
          stage.up.contains(key) ? nil : evidence.text(key),
        ].compactMap(\.self)
        return options.text(key).prefix(8) + (notes.isEmpty ? "" : " (\(notes.joined(separator: ", ")))")
      }
      let briefWho = stage.indexers.sorted { names[$0] < names[$1] }.map { key -> String in
        let absence = evidence.isSilent(key) ? "silent" : evidence.text(key)
        let notes = [key == new ? "new" : nil, stage.up.contains(key) ? nil : absence].compactMap(\.self)
        return names[key] + (notes.isEmpty ? "" : " (\(notes.joined(separator: ", ")))")
      }
      table.add(cells: [
        Table.Cell(stage.phase.rawValue), "\(stage.indexers.count)", "\(stage.needed)",
        Table.Cell("\(stage.up.count)", tone: stage.isReached ? nil : .problem),
        Table.Cell(who.joined(separator: ", "), brief: briefWho.joined(separator: ", ")),
      ])
    }
    try table.write(to: output)
    if output.isBrief { try output.line() }
  }
}
