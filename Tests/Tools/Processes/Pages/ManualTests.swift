import Glibc
import RegistryNode
import TestSupport
import Testing

/// The names of the files in a folder of the checkout.
func files(in folder: String) -> [String] {
  guard let directory = opendir("\(checkout)/\(folder)") else { return [] }
  defer { closedir(directory) }
  var names: [String] = []
  while let entry = readdir(directory) {
    let name = withUnsafeBytes(of: entry.pointee.d_name) { String(cString: $0.bindMemory(to: CChar.self).baseAddress!) }
    if !name.hasPrefix(".") { names.append(name) }
  }
  return names.sorted()
}

@Suite struct ManualTests {
  @Test(arguments: files(in: "man"))
  func examplesRunAsWritten(page: String) throws {
    let text = String(decoding: try readFile("\(checkout)/man/\(page)"), as: UTF8.self)
    let examples = Transcript(page: text)
    if page.hasSuffix(".1") { #expect(!examples.steps.isEmpty, "\(page) has no examples") }
    for failure in try PageExamples.failures(of: "man/\(page)") { Issue.record("\(page):\(failure)") }
  }

  @Test(arguments: files(in: "bin"))
  func everyToolHasACompletePage(tool: String) throws {
    let text = String(decoding: try readFile("\(checkout)/man/\(tool).1"), as: UTF8.self)
    let sections = text.split(separator: "\n").filter { $0.hasPrefix(".Sh ") }.map { String($0.dropFirst(4)) }
    for section in [
      "NAME", "SYNOPSIS", "DESCRIPTION", "OPTIONS", "EXIT STATUS", "ENVIRONMENT", "FILES", "EXAMPLES", "SEE ALSO",
      "COMPATIBILITY",
    ] { #expect(sections.contains(section), "\(tool).1 lacks \(section)") }
  }

  @Test(arguments: ["rpc-call", "rpc-serve"])
  func everyMethodOfTheRegistryIsDocumented(tool: String) throws {
    let page = String(decoding: try readFile("\(checkout)/man/\(tool).1"), as: UTF8.self)
    let items = page.split(separator: "\n").filter { $0.hasPrefix(".It Cm ") }
      .map { $0.replacing(" ,", with: "").split(separator: " ") }
    for method in RegistryMethod.all {
      #expect(items.contains { $0.contains(Substring(method.name)) }, "\(tool).1 does not list \(method.name)")
    }
  }

  /// `.Pf` prints its argument as text, so a macro there would be printed, too.
  @Test(arguments: files(in: "man"))
  func macrosAreNotPrintedAsText(page: String) throws {
    let text = String(decoding: try readFile("\(checkout)/man/\(page)"), as: UTF8.self)
    let macros: Set<Substring> = ["Li", "Ar", "Fl", "Pa", "Cm", "Em", "Ev", "Ql", "Xr", "Nm"]
    for line in text.split(separator: "\n") where line.hasPrefix(".Pf ") {
      #expect(!macros.contains(line.split(separator: " ")[1]), "\(line)")
    }
  }

  /// The page and `--help` must list the same flags for every verb, and agree on whether they take a value.
  @Test(arguments: files(in: "bin"))
  func optionsMatchTheHelp(tool: String) throws {
    let page = ManualOptions(page: String(decoding: try readFile("\(checkout)/man/\(tool).1"), as: UTF8.self)).items
    let options = try HelpOptions(tool: tool)
    let help = options.verbs
    #expect(help.values.contains { !$0.isEmpty })
    for (verb, flags) in help {
      // hypertools(7) describes the other spellings.
      for flag in flags.keys where options.otherSpellings[verb]?.contains(flag) != true {
        guard let item = page[flag] else {
          Issue.record("OPTIONS of \(tool).1 lacks --\(flag) of \(verb)")
          continue
        }
        #expect(item.isGeneral || item.verbs.contains(verb), "OPTIONS of \(tool).1 gives \(verb) no --\(flag)")
        // A flag of one verb may be an option of another.
        let takesValue = help.values.contains { $0[flag] == true }
        if flag.count > 1 { #expect(item.takesValue == takesValue, "the value of --\(flag) in \(tool).1") }
      }
    }
    for (flag, item) in page {
      #expect(help.values.contains { $0[flag] != nil }, "\(tool).1 has --\(flag), which no verb takes")
      for verb in item.verbs {
        #expect(help[verb]?[flag] != nil, "\(tool).1 gives \(verb) --\(flag), which it does not take")
      }
    }
  }

  /// The default value appears once, in the text or after it, in a form that the command line accepts.
  @Test(arguments: files(in: "bin"))
  func helpShowsEachDefaultOnce(tool: String) throws {
    for (text, standard) in try HelpOptions(tool: tool).texts {
      #expect(!text.isEmpty)
      guard let standard else { continue }
      #expect(!text.contains("(default: "), "\(text)")
      #expect(!standard.contains("(") && !standard.contains("nil"), "\(standard): \(text)")
    }
  }
}
