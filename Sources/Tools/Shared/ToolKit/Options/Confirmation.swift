import ArgumentParser
import Glibc

/// `--yes`, for commands that cannot be taken back. They ask a person, and never a program.
package struct Confirmation: ParsableArguments {
  @Flag(name: [.customShort("y"), .customLong("yes")], help: "Do not ask for confirmation.")
  var isGiven = false

  package init() {}

  /// Whether a person can be asked. A job in the background would be stopped by reading the answer.
  package var isNeeded: Bool {
    !isGiven && Terminal.inputIsTerminal && Terminal.outputIsTerminal && Terminal.errorIsTerminal
      && tcgetpgrp(0) == getpgrp()
  }

  /// Asks if that ``isNeeded``. The answer may take long, so no transaction must be open.
  ///
  /// - Throws: a refusal unless the answer is yes.
  package func ask(_ question: String, otherwise: String = "nothing was deleted") throws(ToolError) {
    guard isNeeded else { return }
    var prompt = "\(Progress.erasure)\(Messages.tool): \(SafeText.line(question))? [y/N] "
    _ = prompt.withUTF8 { System.writeAll(2, UnsafeRawBufferPointer($0)) }
    var reader = RecordReader(descriptor: 0, name: "the terminal", framing: .lines)
    guard let line = try reader.next() else {
      Messages.line("")
      throw ToolError(.refused, "no answer, so \(otherwise)", hint: "pass --yes to skip the question")
    }
    let answer = String(decoding: line, as: UTF8.self).lowercased().filter { !$0.isWhitespace }
    guard answer == "y" || answer == "yes" else {
      throw ToolError(.refused, "the answer was not yes, so \(otherwise)")
    }
  }
}
