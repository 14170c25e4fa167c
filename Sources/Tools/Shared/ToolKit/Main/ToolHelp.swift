/// What a tool adds to the help that the parser generates. It is read only when help is printed, whereas the parser's
/// own titled groups are nested types, which it inspects at every start.
///
/// A verb is given without the tool's name, like `schema add`. The empty verb is the tool itself.
package protocol ToolHelp: ToolCommand {
  /// The examples of each verb: a line that names the task, then its commands, indented by two spaces.
  /// `Tests/Tools/all/help.txt` runs them all.
  static var examples: [String: String] { get }

  /// The sections of a long list of options: titles, and long names separated by spaces. Options that are not named
  /// come first, and names that the verb lacks are skipped.
  static func optionGroups(of verb: String) -> KeyValuePairs<String, String>
}
