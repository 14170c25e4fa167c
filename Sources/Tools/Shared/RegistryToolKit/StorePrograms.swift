import ApplyProgram
package import ByteCoding
package import Corestore
import Glibc
import Hypercore
package import JSON
package import Registry
package import RegistryNode
import ToolKit

/// Runs the programs of operations from a folder; see hdb-program(5).
///
/// Only the operator puts files there. A definition comes from any writer, so it can name nothing else on the machine.
package final class StorePrograms: OperationPrograms {
  private let folder: String
  /// The running programs, with the files that they were started from.
  private var running: [String: (exchange: ProgramExchange, file: [Int])] = [:]

  /// How long a program may take for a line. The node answers nobody meanwhile.
  private static let timeoutMilliseconds: Int64 = 10_000

  package init(folder: String) { self.folder = folder }

  package convenience init?(of store: Corestore) {
    guard let directory = (store.context.storage as? SQLiteStorage)?.directory else { return nil }
    self.init(folder: directory + "/programs")
  }

  package func exchange(_ line: JSON, with program: Definition.Program) throws -> JSON {
    let path = folder + "/" + program.fileName
    do {
      // A program that has ended since its last answer gets a second start.
      let isKept = line["operation"] != nil && running[program.fileName] != nil
      do { return try ask(line, program, path) } catch is ApplyProgramError where isKept {
        interrupt(program)
        return try ask(line, program, path)
      }
    } catch let error as ApplyProgramError {
      let words = error.lastLines.last.map { "; it wrote: \($0)" } ?? ""
      let flaw = WindowsText.flaw(ofScriptIn: path).map { "; \($0)" } ?? ""
      throw CannotApply.program("the program \(path)\(error.problem)\(words)\(flaw)")
    }
  }

  package func interrupt(_ program: Definition.Program) { running[program.fileName] = nil }

  private func ask(_ line: JSON, _ program: Definition.Program, _ path: String) throws -> JSON {
    let exchange = try (line["operation"] == nil ? running[program.fileName]?.exchange : nil) ?? start(program, path)
    try exchange.send(line.utf8() + [10], wait: "its answer")
    let answer = try exchange.next(wait: "its answer")
    // Not a refusal: what a program prints by mistake need not be the same on all members.
    guard let json = try? JSON(parsingExactly: answer), json.object != nil, !exchange.hasMore else {
      let text = String(decoding: answer.prefix(100), as: UTF8.self)
      throw CannotApply.program(
        "the program \(path) must answer with one line that is a JSON object, but wrote: \(text)")
    }
    return json
  }

  /// The running program, which is started again when its file has changed.
  private func start(_ program: Definition.Program, _ path: String) throws -> ProgramExchange {
    var (file, owner) = (stat(), stat())
    guard stat(path, &file) == 0, access(path, X_OK) == 0 else {
      throw CannotApply.program(
        "the operation \(program.operation) needs the executable \(path): \(String(cString: strerror(errno)))")
    }
    let identity = [Int(truncatingIfNeeded: file.st_ino), file.st_ctim.tv_sec, file.st_ctim.tv_nsec]
    if let known = running[program.fileName], known.file == identity { return known.exchange }
    // Otherwise the owner of a store could make root run anything.
    let isForeign = geteuid() == 0 && stat(folder + "/..", &owner) == 0 && owner.st_uid != 0
    let user = isForeign ? ["setpriv", "--reuid=\(owner.st_uid)", "--regid=\(owner.st_gid)", "--clear-groups"] : []
    let word = "'" + path.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    let exchange = try ProgramExchange(
      (["exec"] + user + [word]).joined(separator: " "), timeoutMilliseconds: Self.timeoutMilliseconds)
    running[program.fileName] = (exchange, identity)
    return exchange
  }
}

extension RegistryNode {
  /// Opens the node of a store, with the programs in the store's folder.
  package static func forTool(
    _ store: Corestore, bootstrap: Fixed32? = nil, founding: Definition? = nil, applier: Applier = .rule,
    cacheByteCount: Int = DatabaseView.standardCacheByteCount
  ) throws
    -> RegistryNode
  {
    try RegistryNode(
      store, bootstrap: bootstrap, founding: founding, programs: StorePrograms(of: store), applier: applier,
      cacheByteCount: cacheByteCount)
  }
}
