import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import JSON
import RecordStream
import StoreToolKit
import ToolKit

struct ProofCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "proof", abstract: "Prove that a block belongs to a log, or check such a proof.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("check"), help: "Read a proof, check it, and print its block.")
  var check = false

  @Option(
    name: .customLong("key"),
    help: ArgumentHelp("With --check: the key of the log that the block must belong to.", valueName: "key"))
  var key: KeyArgument?

  @Flag(name: .customLong("binary"), help: "With --check: write binary data even to a terminal.")
  var binary = false

  @Argument(help: "The log and the index of the block. With --check: the file with the proof, or - for standard input.")
  var arguments: [String] = []

  func validate() throws {
    if check {
      if arguments.count > 1 { throw ValidationError("--check accepts only one file") }
    } else {
      if arguments.count != 2 { throw ValidationError("a log and the index of a block are needed") }
      if UInt64(arguments[1]) == nil { throw ValidationError("\(arguments[1]) is not a block index") }
      if key != nil { throw ValidationError("--key needs --check") }
    }
  }

  func run() throws {
    let output = Output.standard()
    if check {
      try checkProof(arguments.first ?? "-", output)
    } else {
      try makeProof(output)
    }
    try output.flush()
  }

  private func makeProof(_ output: Output) throws {
    guard let reference = LogReference(argument: arguments[0]), let index = UInt64(arguments[1]) else {
      throw ToolError(.usage, "a log and the index of a block are needed")
    }
    let store = try location.open(isReadOnly: true)
    try store.read {
      let log = try reference.orMember(at: location) { try $0.find(in: store) }
      guard log.manifest?.signers.count == 1 else {
        throw ToolError(
          .refused,
          "cannot make a proof: either the log does not have exactly one signer, or "
            + "this store lacks the manifest that names the signer")
      }
      // Read the block first, since its error says why it is missing.
      _ = try log.block(at: index)
      guard try log.levelsToHead(from: 2 * index) == 0 else {
        throw ToolError(
          .refused,
          "cannot prove block \(index): the hashes that link it to the log's latest signature are not stored here",
          hint: "\(here: "hc-log replicate") fetches the missing hashes from a peer that has kept them")
      }
      let proof = try FullyRemoteProof(key: log.key, prover: log.prover(), block: index) { try log.storedBlock($0) }
      var record = JSONObject([("type", "proof")])
      record["core"] = .string(options.text(log.key))
      record["seq"] = .integer(Int64(index))
      record["length"] = .integer(Int64(log.length))
      record["fork"] = .integer(Int64(log.fork))
      record["proof"] = .string(Hex.encode(proof.encoded()))
      try output.line(.object(record))
    }
  }

  private func checkProof(_ path: String, _ output: Output) throws {
    var reader = try RecordReader(path: path, framing: .lines, limit: StreamReader.lineLimit)
    guard let line = try reader.next(), let value = try? JSON(parsing: line),
      let bytes = value["proof"]?.string.flatMap({ Hex.decode($0) })
    else {
      throw ToolError(.usage, "the input is not a proof", hint: "\(here: "hc-log proof LOG INDEX") creates a proof")
    }
    let bad = { (reason: String) in ToolError(.integrity, "the proof is not valid: \(reason)") }
    let block: Proof.Block
    do {
      let proof = try FullyRemoteProof(decoding: bytes)
      guard isExact(proof, bytes) else { throw bad("it contains extra bytes that are not part of a proof") }
      guard let found = try proof.check(key: key?.key).block else { throw bad("it has no block") }
      block = found
    } catch let error as MerkleError {
      throw bad("\(error)")
    } catch let error as DecodingError {
      throw bad("\(error)")
    }
    // The other members must agree with the proof.
    if let seq = value["seq"]?.unsigned, seq != block.index {
      throw bad("it proves block \(block.index), but its field \"seq\" says block \(seq)")
    }
    guard options.json else {
      try output.writeData(block.value, force: binary, hint: "or print it as text with --json")
      // To a file or pipe, write only the bytes of the block.
      if output.isTerminal { try output.append { $0.append(0x0a) } }
      return
    }
    try output.line(["seq": .integer(Int64(block.index)), "value": .string(Hex.encode(block.value))])
  }

  /// Whether every byte of the proof is significant: encoding the decoded proof gives the same bytes, and its signature
  /// has no parts that the check ignores.
  private func isExact(_ proof: FullyRemoteProof, _ bytes: [UInt8]) -> Bool {
    guard proof.encoded() == bytes, let signature = proof.proof.upgrade?.signature else { return false }
    return signature.count == 64 || signature.count == 68 && signature.suffix(2) == [0, 0]
  }
}
