package import ByteCoding
import Registry

/// The request of `programs.read`: a part of the program with this name and SHA-256. It is `string name ‖ hash(32) ‖ uint offset`.
package struct ProgramRequest: CompactCodable {
  /// The first byte of the reply.
  package enum Answer: UInt8 {
    /// The part follows. The last one is shorter than ``partByteCount``.
    case found
    case absent
    /// The node runs a `.mended` file in its place, so the pinned one would compute another view.
    case mended
    case notAllowed
  }

  package static let partByteCount = 256 << 10
  /// An offset beyond every program, which only asks whether a peer has it, and how long that answer may take.
  package static let probe = (offset: 1 << 40, milliseconds: UInt64(5_000))
  package static let command = "`registry-admin fetch-programs`"

  package let name: String
  package let hash: Fixed32
  package var offset: UInt64 = 0

  /// Nil unless the name has the form `NAME@VERSION`, and so cannot lead to another file.
  package init?(name: String, hash: Fixed32) {
    let parts = name.utf8.split(separator: UInt8(ascii: "@"), omittingEmptySubsequences: false)
    guard parts.count == 2, !parts.contains(where: \.isEmpty), parts[1].allSatisfy({ 48...57 ~= $0 }),
      parts[0].allSatisfy({ 33..<127 ~= $0 && $0 != UInt8(ascii: "/") })
    else { return nil }
    (self.name, self.hash) = (name, hash)
  }

  package func encode(into writer: inout Writer) {
    writer.string(name)
    writer.fixed32(hash)
    writer.uint(offset)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    guard let request = try Self(name: reader.string(), hash: reader.fixed32()) else {
      throw .invalid("The name of a program must be NAME@VERSION")
    }
    self = request
    offset = try reader.uint()
  }
}

extension DatabaseView {
  /// Tells the operator how a node gets the programs with these names.
  func advice(forMissing names: [String]) -> String {
    let arePinned = (try? definition())?.programs.contains { names.contains($0.fileName) && $0.pin != nil } == true
    return arePinned ? "run \(ProgramRequest.command) there" : "copy the executable from another member"
  }
}

extension RegistryNode {
  /// Which programs of the schema this node's store lacks, and how to get them; nil if it has all.
  package var missingProgramsText: String? {
    let names = records.programs(missingIn: application.programs?.list)
    guard !names.isEmpty else { return nil }
    return "this store lacks \(names.joined(separator: ", ")): \(records.advice(forMissing: names))"
  }
}

/// Programs that are files, and so can be sent to other nodes.
package protocol ProgramSource {
  func read(_ request: ProgramRequest) -> (answer: ProgramRequest.Answer, part: [UInt8])
}
