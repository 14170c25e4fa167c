package import ArgumentParser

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
