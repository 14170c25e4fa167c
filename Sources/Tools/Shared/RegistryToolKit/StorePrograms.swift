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
package final class StorePrograms: LinePrograms {
  private let folder: String
  private var files: [String: ProgramFile] = [:]
  /// Those of the last ``list``, which need not be in use.
  private var listed: [String: ProgramFile] = [:]
  package private(set) var replacementCount = 0
  private var blocks = true
  /// The last program that was needed, and was absent or not the pinned file.
  package private(set) var lastMissing: Definition.Program?
  /// Whether a running node uses the programs, so that missing ones can be fetched.
  private var isOfNode = false

  /// A file with this ending takes the place of a program, whatever its hash. Operations that are in the logs name the old pin
  /// for good, so a new description cannot help them.
  private static let mendedEnding = ".mended"

  package static func folder(ofStore directory: String) -> String { directory + "/programs" }

  package init(ofStore directory: String) { folder = Self.folder(ofStore: directory) }

  package convenience init?(of store: Corestore, isOfNode: Bool = false) {
    guard let directory = (store.context.storage as? SQLiteStorage)?.directory else { return nil }
    self.init(ofStore: directory)
    self.isOfNode = isOfNode
  }

  package func exchange(_ line: JSON, with program: Definition.Program) throws -> JSON {
    try ((line["operation"] == nil ? files[program.fileName] : nil) ?? file(of: program)).exchange(line)
  }

  package func interrupt(_ program: Definition.Program) { files[program.fileName]?.interrupt() }

  package func isRepeatable(_ program: Definition.Program, again: () throws -> Bool) throws -> Bool {
    try file(of: program).isRepeatable(program.operation, again: again)
  }

  package func fingerprint(of program: Definition.Program) -> Fixed32? { try? file(of: program).hash }

  package var list: ProgramList? {
    let names = Set(
      (Folder.names(in: folder) ?? []).filter { $0.contains("@") }.map { name in
        name.hasSuffix(Self.mendedEnding) ? String(name.dropLast(Self.mendedEnding.count)) : name
      })
    let found = names.compactMap { name in (try? file(named: name, known: listed[name])).map { (name, $0) } }
    listed = Dictionary(uniqueKeysWithValues: found.filter { $1.hash != nil })
    return ProgramList(listed.mapValues { $0.path.hasSuffix(Self.mendedEnding) ? nil : $0.hash })
  }

  package func stopBlocking() {
    blocks = false
    for file in files.values { file.blocks = false }
  }

  package func didRefuseCall(of program: Definition.Program) { files[program.fileName]?.forgetHangSoon() }

  package var isAwaited: Bool { files.values.contains(where: \.isAwaited) }

  package func has(_ name: String, pin: Fixed32?) -> Bool {
    guard let file = try? file(named: name, known: listed[name]) else { return false }
    listed[name] = file
    return pin == nil || file.path.hasSuffix(Self.mendedEnding) || file.hash == pin
  }

  /// Why an executable that is there will not be run.
  package func flaw(of program: Definition.Program) -> String? {
    (try? anyFile(of: program)).flatMap { flaw(of: $0, as: program) }
  }

  private func flaw(of file: ProgramFile, as program: Definition.Program) -> String? {
    guard let pin = program.pin, !file.path.hasSuffix(Self.mendedEnding), file.hash != pin else { return nil }
    let found = file.hash.map { "has the SHA-256 \(Hex.encode($0.bytes))" } ?? "cannot be read"
    return "the program \(file.path) \(found), but the schema requires a file with the SHA-256 "
      + "\(Hex.encode(pin.bytes)). Replace the file, or remove it and fetch the required file with "
      + "\(ProgramRequest.command). If you changed the program on purpose, install it at every member as "
      + "\(program.fileName)\(Self.mendedEnding)"
  }

  private func file(of program: Definition.Program) throws -> ProgramFile {
    do {
      let file = try anyFile(of: program)
      try flaw(of: file, as: program).map { throw CannotApply.program($0) }
      return file
    } catch {
      lastMissing = program
      throw error
    }
  }

  private func anyFile(of program: Definition.Program) throws -> ProgramFile {
    let old = files[program.fileName]
    let new: ProgramFile
    do { new = try file(named: program.fileName, known: old) } catch {
      let advice =
        isOfNode && program.pin != nil ? "; \(ProgramRequest.command) fetches the program from another member" : ""
      throw CannotApply.program("the operation \(program.operation) cannot run its program \(error.text)\(advice)")
    }
    guard new !== old else { return new }
    files[program.fileName] = new
    new.blocks = blocks
    // The hash of the new file is read now, since it may be gone when the next one comes.
    if case let hash = new.hash, let old, old.hash != hash { replacementCount += 1 }
    return new
  }

  private struct Missing: Error { let text: String }

  /// - Returns: `known` if the file is still the same.
  private func file(named name: String, known: ProgramFile?) throws(Missing) -> ProgramFile {
    var path = folder + "/" + name
    if access(path + Self.mendedEnding, F_OK) == 0 { path += Self.mendedEnding }
    var (file, owner) = (stat(), stat())
    guard stat(path, &file) == 0, access(path, X_OK) == 0 else {
      throw Missing(text: "\(path): \(String(cString: strerror(errno)))")
    }
    let identity = [Int(truncatingIfNeeded: file.st_ino), file.st_ctim.tv_sec, file.st_ctim.tv_nsec]
    if let known, known.identity == identity, known.path == path { return known }
    // Otherwise the owner of a store could make root run anything.
    let isForeign = geteuid() == 0 && stat(folder + "/..", &owner) == 0 && owner.st_uid != 0
    let user = isForeign ? ["setpriv", "--reuid=\(owner.st_uid)", "--regid=\(owner.st_gid)", "--clear-groups"] : []
    return ProgramFile(path: path, identity: identity, user: user)
  }
}

extension StorePrograms: ProgramSource {
  package func read(_ request: ProgramRequest) -> (answer: ProgramRequest.Answer, part: [UInt8]) {
    guard has(request.name, pin: request.hash), let program = listed[request.name] else { return (.absent, []) }
    guard program.hash == request.hash else { return (.mended, []) }
    guard case let file = open(program.path, O_RDONLY | O_NONBLOCK | O_CLOEXEC), file >= 0 else { return (.absent, []) }
    defer { close(file) }
    var part = [UInt8](repeating: 0, count: ProgramRequest.partByteCount)
    let count = pread(file, &part, part.count, off_t(clamping: request.offset))
    return count < 0 ? (.absent, []) : (.found, Array(part[..<count]))
  }
}

extension RegistryNode {
  /// Opens the node of a store, with the programs in the store's folder.
  package static func forTool(
    _ store: Corestore, bootstrap: Fixed32? = nil, founding: Definition? = nil, privacy: Privacy = .private,
    applier: Applier = .rule, waitsForPrograms: Bool = true
  ) throws
    -> RegistryNode
  {
    let programs = StorePrograms(of: store)
    if !waitsForPrograms { programs?.stopBlocking() }
    return try RegistryNode(
      store, bootstrap: bootstrap, founding: founding, privacy: privacy, programs: programs, applier: applier)
  }
}
