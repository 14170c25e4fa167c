// Runs one script or the examples of one page, and shows its failures. `scripts/test` calls it, with the folder of the tools in HYPERTOOLS_BIN.
// Usage: run-script [--update] PATH [PART OF A CASE'S TITLE]
// Exit status: 0 when all cases passed, 1 when not, 2 when the script cannot be run.
import Glibc
import TestSupport

var arguments = CommandLine.arguments.dropFirst()
let updates = arguments.first == "--update"
if updates { arguments.removeFirst() }
do {
  guard let path = arguments.popFirst(), arguments.count < 2 else {
    throw CommandError("usage: run-script [--update] PATH [CASE]")
  }
  guard path.hasSuffix(".txt") else {
    let failures = try PageExamples.failures(of: path)
    for failure in failures { print("✘ \(path):\(failure)") }
    exit(failures.isEmpty ? 0 : 1)
  }
  let script = try Script(path)
  let failures = try script.failures(ofCases: arguments.first ?? "")
  for failure in failures { print(failure) }
  let corrected = script.text(correcting: failures)
  if updates, corrected != script.text(correcting: []) {
    try writeFile(path.hasPrefix("/") ? path : "\(checkout)/\(path)", Array(corrected.utf8))
    print("✘ \(path) now expects what was found: review that, and run it again")
  }
  exit(failures.isEmpty ? 0 : 1)
} catch {
  print("✘ \(error)")
  exit(2)
}
