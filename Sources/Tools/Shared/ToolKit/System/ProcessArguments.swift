/// The command line of this process, the tool's name first.
package enum ProcessArguments {
  /// Swift looks for the arguments next to the environment, and finds none when a preloaded library has set a variable
  /// first. In that case they come from `/proc`.
  static let all: [String] = {
    let found = CommandLine.arguments
    return found.isEmpty ? words(in: ProcessFiles.content(of: "/proc/self/cmdline")) : found
  }()

  /// The arguments after the tool's name, without ``MessageOptions``, and with an option for each server of a list.
  package static var rest: [String] {
    ServerLists.expanded((try? MessageOptions.current.get().rest) ?? Array(all.dropFirst()))
  }

  /// The command line of another process; empty if it cannot be read.
  package static func of(_ process: Int32) -> [String] {
    words(in: ProcessFiles.content(of: "/proc/\(process)/cmdline"))
  }

  /// Swift replaces the bytes of an argument that are not UTF-8, so a record would get other text, and a name would lead to
  /// another file.
  static func requireUTF8() throws(ToolError) {
    guard all.contains(where: { $0.unicodeScalars.contains("\u{fffd}") }),
      let bytes = pieces(ProcessFiles.content(of: "/proc/self/cmdline")).first(where: {
        String(validating: $0, as: UTF8.self) == nil
      })
    else { return }
    throw ToolError(
      .usage, "an argument is not UTF-8: \(String(decoding: bytes.prefix(100), as: UTF8.self))",
      hint: "convert your script with `iconv -f ENCODING -t utf-8`; if the argument names a file, rename the file")
  }

  /// Splits a command line from `/proc`, where a NUL byte follows each argument.
  static func words(in line: [UInt8]) -> [String] { pieces(line).map { String(decoding: $0, as: UTF8.self) } }

  private static func pieces(_ line: [UInt8]) -> ArraySlice<ArraySlice<UInt8>> {
    line.split(separator: 0, omittingEmptySubsequences: false).dropLast()
  }
}
