import ByteCoding
import Glibc
import Hypercore
import HypercoreCrypto
import ToolKit

/// The newest signed state that this user has read under a key. Without it, any node could pass off an old one as the present.
struct SeenState: Equatable {
  /// Nil as long as the view was read under the key that the user has named.
  var core: Manifest?
  var view: Fixed32
  var length: UInt64

  private static var folder: String? {
    (System.baseFolder("XDG_STATE_HOME") ?? System.environment("HOME").map { $0 + "/.local/state" }).map {
      $0 + "/hypertools/seen"
    }
  }

  static func path(_ key: Fixed32) -> String? { folder.map { $0 + "/" + KeyIdentifier.encode(key) } }

  static func read(_ key: Fixed32) throws(ToolError) -> SeenState? {
    guard let path = path(key), access(path, F_OK) == 0 else { return nil }
    var reader = try RecordReader(path: path, framing: .whole, isReplaceable: true)
    guard let state = try? SeenState(decoding: reader.next() ?? []) else {
      throw ToolError(.integrity, "\(path) is damaged", hint: "it holds the state that was read last; remove it")
    }
    return state
  }

  /// A reader that cannot write still reads, and is told what it lacks.
  func write(_ key: Fixed32) {
    guard let folder = Self.folder, let path = Self.path(key) else {
      if core != nil {
        Messages.warning("without HOME or XDG_STATE_HOME, the next reading cannot refuse an older state")
      }
      return
    }
    // Never a home folder.
    let parts = folder.split(separator: "/", omittingEmptySubsequences: false)
    for depth in System.baseFolder("XDG_STATE_HOME") == nil ? [3, 2, 1, 0] : [2, 1, 0] {
      mkdir(parts.dropLast(depth).joined(separator: "/"), 0o700)
    }
    do {
      let file = try AtomicFile(path, mode: 0o600)
      try file.output.write(encoded())
      try file.commit()
    } catch { Messages.warning("the next reading cannot refuse an older state: \(error.message)") }
  }

  func refusal(_ key: Fixed32, found: String) -> ToolError {
    ToolError(
      .temporary, "the nodes have an older state than was read here before: \(found)",
      hints: [
        "they may be catching up; name another node, or try again",
        "--at LENGTH reads an older state; without \(Self.path(key) ?? "") any state will do",
      ])
  }
}

extension SeenState: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.fixed32(view)
    writer.uint(length)
    if let core { writer.value(core) }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    (view, length) = (try reader.fixed32(), try reader.uint())
    core = reader.remaining > 0 ? try reader.value(Manifest.self) : nil
  }
}
