import ArgumentParser
import HyperDB
import ToolKit

struct DiffCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "diff", abstract: "Print the records that differ between two lengths of the view.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var options: OutputOptions

  @Argument(help: "The length before: a number, or signed.")
  var before: LengthArgument

  @Argument(help: "The length after (default: the current length).")
  var after: LengthArgument?

  func run() throws {
    let opened = try OpenView(location, view, isPast: before.isNumber && after?.isNumber == true)
    let state = try opened.current()
    let specification = try opened.read { try opened.specification(of: state) }
    let writer = ChangeWriter(specification, options)
    var differences = try opened.read {
      let (left, right) = (try state.length(before, specification), try state.length(after, specification))
      return try state.database(specification, at: state.length).differences(from: left, to: right)
    }
    var differs = false
    try opened.forEach({ try differences.next() }) { difference in
      differs = true
      try writer.write(difference)
    }
    try writer.flush()
    if differs { throw NegativeAnswer() }
  }
}
