package import ByteCoding
package import Definitions
import HypercoreCrypto

/// The programs that a node has, short enough for its card (docs/reference/formats/members.md).
package struct ProgramList: Hashable, Sendable {
  /// The beginning of the hash of each name, with that of the file's SHA-256, or with 0 if the program fits every pin.
  private var marks: [UInt64: UInt64] = [:]

  private static let maximumCount = 160

  /// Nil for more programs than a card holds.
  ///
  /// - Parameter programs: by `NAME@VERSION`, each with its SHA-256, or with nil if it fits every pin.
  package init?(_ programs: [String: Fixed32?]) {
    guard programs.count <= Self.maximumCount else { return nil }
    for (name, hash) in programs { marks[Self.mark(name)] = hash.map(Self.mark) ?? 0 }
  }

  package func missing(of programs: [Definition.Program]) -> [String] {
    Set(programs.filter { !has($0) }.map(\.fileName)).sorted()
  }

  package func has(_ program: Definition.Program) -> Bool {
    guard let found = marks[Self.mark(program.fileName)] else { return false }
    return found == 0 || program.pin.map(Self.mark) ?? found == found
  }

  /// Whether the node has a file of the program's name, but not the pinned one.
  package func hasAltered(_ program: Definition.Program) -> Bool {
    marks[Self.mark(program.fileName)] != nil && !has(program)
  }

  private static func mark(_ name: String) -> UInt64 { mark(Blake2b.hash(Array(name.utf8))) }
  private static func mark(_ hash: Fixed32) -> UInt64 { hash.bytes[..<8].reversed().reduce(0) { $0 << 8 | UInt64($1) } }
}

extension ProgramList: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint(UInt64(marks.count))
    for (name, hash) in marks.sorted(by: <) {
      writer.uint64(name)
      writer.uint64(hash)
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    for _ in 0..<(try reader.count()) {
      let name = try reader.uint64()
      marks[name] = try reader.uint64()
    }
  }
}

extension DatabaseView {
  /// The `NAME@VERSION` of each program of the newest definition that a node lacks, or has with another hash than the pinned
  /// one. Empty while the definition or the list is unknown.
  package func programs(missingIn list: @autoclosure () -> ProgramList?) -> [String] {
    guard let needed = try? definition().programs, !needed.isEmpty else { return [] }
    return list()?.missing(of: needed) ?? []
  }
}
