package import ArgumentParser
package import ToolKit

/// Names a registry by the key that never changes.
package struct BaseOptions: ParsableArguments {
  @Option(
    name: .customLong("base"), help: ArgumentHelp("The base key, which identifies the database.", valueName: "key"))
  package var base: KeyArgument?

  @Option(
    name: .customLong("system"),
    help: ArgumentHelp(
      "With --base: trust this system key, and verify the data against it. By "
        + "default, trust starts at the node that created the database.",
      valueName: "key"))
  package var system: KeyArgument?

  package init() {}

  package func validate() throws {
    if system != nil, base == nil { throw ValidationError("--system needs --base") }
  }
}
