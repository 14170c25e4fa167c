package import ArgumentParser
import ToolKit
package import TransportToolKit
package import VerifiedReader

package struct ProofOptions: ParsableArguments {
  @Option(
    name: .customLong("save-proof"),
    help: ArgumentHelp("Write the proof of the answer to this file.", valueName: "file"), completion: .file())
  package var target: String?

  @Option(
    name: .customLong("proof"),
    help: ArgumentHelp(
      "With --base: read the answer from this saved proof, without a network or a store.", valueName: "file"),
    completion: .file())
  package var source: String?

  package init() {}

  package func validate() throws {
    if target != nil, source != nil { throw ValidationError("only one of --proof and --save-proof can be given") }
  }
}

extension ProofFile {
  /// The proof of `--proof`.
  package init(path: String, _ options: BaseOptions) throws {
    guard let base = options.base?.key else {
      throw ToolError(.usage, "--proof needs --base", hint: "a proof cannot be verified without the base key")
    }
    var input = try RecordReader(path: path, framing: .whole, limit: Self.maximumByteCount)
    try self.init(input.next() ?? [], name: path, base: base, checkpoint: options.system?.key)
  }

  package func write(to path: String) throws {
    let file = try AtomicFile(path)
    try file.output.write(bytes())
    try file.commit()
  }
}

extension BaseOptions {
  package var name: RemoteRegistry.Name? { base.map { .base($0.key, checkpoint: system?.key) } }
}
