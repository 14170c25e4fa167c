/// A terminal of 80 columns on which the shell of a ``Transcript`` runs. A file records what the terminal receives.
struct RecordedTerminal {
  /// The folder with the results of the steps.
  let folder: TemporaryDirectory

  /// The record separator of ASCII, which no tool writes to a terminal.
  private static let separator: UInt8 = 0x1e

  /// The arguments of `/bin/sh` that run a command line on the terminal. A dumb terminal gets no lines of progress.
  func arguments(running line: String) -> [String] {
    let setUp = "stty cols 80 rows 24 -onlcr -echo; export TERM=dumb"
    return [
      "-c", "SHELL=/bin/sh exec script -qefc \"$0\" /dev/null >\"$1\"", "\(setUp); exec \(line)", folder.file("screen"),
    ]
  }

  /// The line of the shell that marks where the output of a step begins.
  func mark(step number: Int) -> String { "printf '\\036\(number)\\n'\n" }

  /// Gives each marked step its part of the record, as if the step had written to its file.
  func distribute() throws {
    for part in try readFile(folder.file("screen")).split(separator: Self.separator) {
      guard let end = part.firstIndex(of: 10), let number = Int(String(decoding: part[..<end], as: UTF8.self)) else {
        continue
      }
      // Some programs, such as jq 1.6, ignore NO_COLOR.
      let text = String(decoding: part[(end + 1)...], as: UTF8.self).replacing(/\u{1b}\[[0-9;]*m/, with: "")
      try writeFile(folder.file("\(number).out"), Array(text.utf8))
    }
  }
}
