import ToolKit

/// Warns about how the input was read: of each matter once, at the first line that has it.
struct Remarks {
  private static let limit = 100
  private var said: Set<String> = []

  mutating func say(_ remarks: [String], line: Int) {
    for remark in remarks where said.count <= Self.limit && said.insert(remark).inserted {
      Messages.warning("line \(line): " + (said.count > Self.limit ? "further warnings are left out" : remark))
    }
  }
}
