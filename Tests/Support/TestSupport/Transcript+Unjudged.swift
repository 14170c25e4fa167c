extension Transcript.Step {
  /// The first `a && b` or `! a` whose status is lost, since another command follows. Bash runs no trap when such an `a`
  /// goes wrong, so only the text can tell. Texts in quotes and substitutions are not read, and shown as `…`.
  var unjudgedList: String? {
    guard command.contains("&&") || command.contains("! ") else { return nil }
    var text = command
    for part in [#/(?s)\\.|'[^']*'|"(?:\\.|[^"\\])*"|\[\[ .*? \]\]|\(\(.*?\)\)|<<(?!<).*/#, #/[$<]\([^()]*\)/#] {
      text.replace(part) { $0.0.contains("$?") ? "$?" : "…" }
    }
    text.replace(#/(&&|\|) *\n/#) { $0.1 }
    var isFunction: [Bool] = []
    let lists = text.replacing(";;", with: ";esac;").split { $0 == ";" || $0 == "\n" }
      .map { $0.trimmingPrefix { $0 == " " } }
      .filter { list in
        defer { isFunction += list.matches(of: #/(\(\) *)?\{( |$)/#).map { $0.1 != nil } }
        let endsFunction = list.hasPrefix("}") && isFunction.popLast() == true
        // The end of a block only passes the status on. That of a function is judged where it is called.
        return endsFunction || !["}", "fi"].contains(list)
      }
    return zip(lists, lists.dropFirst()).first { list, next in
      list.contains(#/&&|(^|[{(] *|(do|then|else) +)! /#) && !list.contains("||") && !next.contains("$?")
        && !list.contains(#/\(.*&&.*\)$/#) && !next.starts(with: #/[})]|(then|do|else|elif|fi|esac)( |$)/#)
    }.map { String($0.0) }
  }
}
