import ToolKit

/// Warns about how the input was read: of each matter once, at the first line that has it.
struct Remarks {
  private static let limit = 100
  private var said: Set<String> = []
  /// The warnings that wait until it is certain how the input is to be read.
  private var held: [String]? = []

  mutating func say(_ remarks: [String], line: Int) {
    for remark in remarks where said.count <= Self.limit && said.insert(remark).inserted {
      write("line \(line): " + (said.count > Self.limit ? "further warnings are left out" : remark))
    }
  }

  mutating func warn(_ text: String) { if said.insert(text).inserted { write(text) } }

  mutating func release() { for text in held.take() ?? [] { Messages.warning(text) } }

  private mutating func write(_ text: String) { if held?.append(text) == nil { Messages.warning(text) } }
}
