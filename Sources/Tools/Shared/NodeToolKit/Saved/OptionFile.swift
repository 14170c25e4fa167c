import ArgumentParser
import ByteCoding
import Corestore
import Glibc
import JSON
import RegistryNode
import ToolKit

/// A file of a store with options of its node.
///
/// Each line has an option's name, and then its value as the rest of the line. A value that begins with a double quote is a JSON
/// string. A line that begins with `#` is a comment, but two comments limit the term of the options up to the next empty line.
struct OptionFile {
  let path: String

  var exists: Bool { access(path, F_OK) == 0 }

  private static func heading(of term: OptionList.Option.Term) -> String {
    switch term {
    case .oneRun: "# For this run only:"
    case .whilePublic: "# Only while the database is public:"
    case .lasting: ""
    }
  }

  /// Nil if there is no such file.
  ///
  /// - Parameter isStrict: whether a wrong line is an error. Otherwise the line is left out.
  func read(isStrict: Bool = true) throws(ToolError) -> OptionList? {
    guard exists else { return nil }
    var reader = try RecordReader(path: path, framing: .textLines, isReplaceable: true)
    var options: [OptionList.Option] = []
    var (number, term) = (0, OptionList.Option.Term.lasting)
    while let bytes = try reader.next() {
      number += 1
      let line = String(decoding: bytes, as: UTF8.self).trimmed
      term = OptionList.Option.Term.allCases.first { Self.heading(of: $0) == line } ?? term
      if line.isEmpty || line.hasPrefix("#") { continue }
      try reader.requireUTF8(bytes, number: number)
      do { options += try Self.parse(line).withTerm(term).options } catch {
        guard isStrict else { continue }
        throw ToolError(
          .usage, "\(path):\(number): \(error)",
          hint: "write one option per line, such as --listen 9001, with no comment after it; "
            + "if you quote a value, write it as a JSON string")
      }
    }
    return OptionList(options)
  }

  private static func parse(_ line: Substring) throws -> OptionList {
    let name = line.prefix { !$0.isWhitespace && $0 != "=" }
    var value: String? = String(line[name.endIndex...].dropFirst().trimmed)
    if let text = value, !isPlain(text) { value = text.isEmpty ? "" : (try? JSON(parsing: text))?.string }
    guard name.hasPrefix("-"), let value else { throw ValidationError("this line is not a valid option") }
    var list = OptionList()
    try list.append(String(name), line.endIndex == name.endIndex ? nil : value)
    if list.options.contains(where: \.hasRelativePath) { throw ValidationError("\(name) needs an absolute path") }
    return list
  }

  func begins(with comment: String) -> Bool {
    let header = Array("# \(comment)\n".utf8)
    return readStateFile(path, limit: header.count) == header
  }

  /// The lasting options come last, so that a line which somebody appends is lasting, too.
  func write(_ list: OptionList, comment: String) throws(ToolError) {
    let file = try AtomicFile(path, mode: 0o600)
    try file.output.line("# " + comment)
    for term in OptionList.Option.Term.allCases {
      let lines = list.options.filter { $0.term == term }.map { option in
        option.name + (option.value.map { " " + (Self.isPlain($0) ? $0 : JSON.string($0).text()) } ?? "")
      }
      let isSection = term != .lasting && !lines.isEmpty
      for line in isSection ? [Self.heading(of: term)] + lines + [""] : lines { try file.output.line(line) }
    }
    try file.commit()
    StoreOwner.handOver(path)
  }

  func remove() { unlink(path) }

  /// Whether a value can stand without quotes. One that looks like a shell's quotes or comment cannot.
  private static func isPlain(_ value: String) -> Bool {
    !value.isEmpty && value.trimmed == value && !"\"'".contains(value.prefix(1)) && !value.contains(" #")
      && value.utf8.allSatisfy { $0 >= 0x20 }
  }

  /// Runs `body` while no other process changes the option files of a store.
  static func whileLocked(in directory: String, _ body: () throws -> Void) throws {
    let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    defer { close(folder) }
    // A suspended process that holds the lock must not keep a node from serving.
    let deadline = ContinuousClock.now + .seconds(10)
    while flock(folder, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK {
      guard ContinuousClock.now < deadline else {
        throw ToolError(.temporary, "another process is changing the options in \(directory), and does not finish")
      }
      usleep(2_000)
    }
    // No writer is at work now, so each temporary file is that of a process that was killed.
    for name in Folder.names(in: directory) ?? [] where name.firstRange(of: ".new.") != nil {
      if ["node.options.", "node.run."].contains(where: name.hasPrefix) { unlink(directory + "/" + name) }
    }
    try body()
  }
}
