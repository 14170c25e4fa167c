/// A cell that a message may name.
struct SampleCell: CustomStringConvertible {
  let line: Int
  let text: String

  var description: String { "line \(line) has \(text.prefix(40))" }
}
