package import ArgumentParser
import ByteCoding
package import ToolKit

/// Names a registry by the key that never changes.
package struct BaseOptions: ParsableArguments {
  @Option(
    name: .customLong("base"), help: ArgumentHelp("The key of the registry, which never changes.", valueName: "key"))
  package var base: KeyArgument?

  @Option(
    name: .customLong("system"),
    help: ArgumentHelp("With --base: trust this system core in place of the founder.", valueName: "key"))
  package var system: KeyArgument?

  package init() {}

  package func validate() throws {
    if system != nil, base == nil { throw ValidationError("--system needs --base") }
  }

  package var name: RemoteRegistry.Name? { base.map { .base($0.key, checkpoint: system?.key) } }
}

package struct ProofOptions: ParsableArguments {
  @Option(
    name: .customLong("save-proof"),
    help: ArgumentHelp("Write the proof of the answer to this file.", valueName: "file"), completion: .file())
  package var target: String?

  @Option(
    name: .customLong("proof"),
    help: ArgumentHelp("With --base: answer from this proof, without network or store.", valueName: "file"),
    completion: .file())
  package var source: String?

  package init() {}

  package func validate() throws {
    if target != nil, source != nil { throw ValidationError("--proof reads a proof, and --save-proof makes one") }
  }
}
