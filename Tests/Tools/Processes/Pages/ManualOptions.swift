import JSON
import TestSupport
import Testing

/// The section OPTIONS of a manual page: a list whose items name flags and explain them. A paragraph that is true only
/// for some verbs begins with a line that names them, `.Cm cat , ls :`.
struct ManualOptions {
  struct Item {
    var takesValue = false
    /// Whether part of the text is about all verbs with this flag.
    var isGeneral = false
    var verbs: Set<String> = []
  }

  /// The items by the name of the flag, without dashes.
  private(set) var items: [String: Item] = [:]

  init(page: String) {
    let lines = page.split(separator: "\n")
    let section = lines.drop { $0 != ".Sh OPTIONS" }.dropFirst()
      .prefix { !$0.hasPrefix(".Sh ") && !$0.hasPrefix(".Ss ") }
    var depth = 0
    var head: [String: Item] = [:]
    for line in section {
      if line.hasPrefix(".Bl") {
        depth += 1
      } else if line.hasPrefix(".El") {
        depth -= 1
      } else if depth == 1, line.hasPrefix(".It ") {
        merge(head)
        head = Self.flags(line.dropFirst(4))
      } else if line.hasPrefix(".Cm "), line.hasSuffix(" :") {
        // `.Cm replicate Fl -stdio :` means a verb in combination with another flag.
        let verbs = line.dropFirst(4).dropLast(2).split(separator: " , ").map { verb in
          verb.split(separator: " ").prefix { $0 != "Fl" }.joined(separator: " ")
        }
        for name in head.keys { head[name]?.verbs.formUnion(verbs) }
      } else {
        for name in head.keys where head[name]?.verbs.isEmpty == true { head[name]?.isGeneral = true }
      }
    }
    merge(head)
  }

  /// A flag may have several items, since it can mean different things to different verbs.
  private mutating func merge(_ head: [String: Item]) {
    items.merge(head) { first, second in
      Item(
        takesValue: first.takesValue || second.takesValue, isGeneral: first.isGeneral || second.isGeneral,
        verbs: first.verbs.union(second.verbs))
    }
  }

  /// Parses `Fl r , Fl -range Ar range`. The value follows the last spelling, or each of several flags.
  private static func flags(_ head: Substring) -> [String: Item] {
    var items: [String: Item] = [:]
    for flag in head.split(separator: " , ") {
      let words = flag.split(separator: " ")
      guard words.count > 1, words[0] == "Fl" else { continue }
      let name = words[1].hasPrefix("-") ? words[1].dropFirst() : words[1]
      // An optional word is an argument of the verb.
      items[String(name)] = Item(takesValue: words.count > 2 && words[2] != "Op")
    }
    return items
  }
}

/// The flags of each verb according to `--help`. A tool without verbs has a single verb with an empty name.
struct HelpOptions {
  /// For each verb, its flags and whether they take a value.
  private(set) var verbs: [String: [String: Bool]] = [:]
  /// For each verb, the further long names of its flags, which its help leaves out.
  private(set) var otherSpellings: [String: [String]] = [:]
  /// The help text of each argument, with the default value that follows it.
  private(set) var texts: [(text: String, standard: String?)] = []

  init(tool: String) throws {
    let dump = try Command(Command.tool(tool), ["--experimental-dump-help"]).run()
    try add(#require(JSON(parsing: dump.output)["command"]), path: [])
  }

  private mutating func add(_ command: JSON, path: [String]) {
    let inner = (command["subcommands"]?.array ?? []).filter { $0["commandName"] != "help" }
    for verb in inner { add(verb, path: path + [verb["commandName"]?.string ?? ""]) }
    guard inner.isEmpty else { return }
    var flags: [String: Bool] = [:]
    for argument in command["arguments"]?.array ?? [] {
      texts.append((argument["abstract"]?.string ?? "", argument["defaultValue"]?.string))
      let long = (argument["names"]?.array ?? []).filter { $0["kind"] == "long" }.compactMap { $0["name"]?.string }
      otherSpellings[path.joined(separator: " "), default: []] += long.dropFirst()
      for name in argument["names"]?.array ?? [] {
        guard let name = name["name"]?.string, !["help", "h", "version"].contains(name) else { continue }
        flags[name] = argument["kind"] == "option"
      }
    }
    verbs[path.joined(separator: " ")] = flags
  }
}
