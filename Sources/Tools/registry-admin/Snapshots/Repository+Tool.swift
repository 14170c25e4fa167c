import Corestore
import Glibc
package import HypercoreArchive
import JSON
package import ToolKit

extension Repository {
  /// Opens a repository, and says so if it must wait for the lock.
  convenience init(_ path: String, _ access: Access) throws {
    try self.init(path, access) { Messages.note("waiting for another command that uses \(path)") }
  }

  /// The snapshot that the argument of `restore` names: a repository, or a file in one. Nil for a backup file.
  static func snapshot(at path: String, number: UInt64?) throws -> StoredSnapshot? {
    if number != nil || path != "-" && access(path + "/", F_OK) == 0 {
      return try Repository(path, .read).choose(number)
    }
    let parts = Setup.absolute(path).split(separator: "/")
    guard parts.dropLast().last == "snapshots", let name = parts.last else { return nil }
    do {
      let repository = try Repository("/" + parts.dropLast(2).joined(separator: "/"), .read)
      return try repository.snapshots().first { $0.path.hasSuffix("/" + name) }
    } catch is NotARepository { return nil }
  }

  /// Blames a full disk on the repository. SQLite would name the store that it was copying.
  static func explain(_ error: any Error, at path: String) -> any Error {
    switch error {
    case StoreError.diskFull, BackupError.system(_, _, ENOSPC), BackupError.system(_, _, EDQUOT):
      ToolError(
        .localIO, "the disk of \(path) is full, so no snapshot was added",
        hint: "`registry-admin snapshots thin --keep-within 7d \(SafeText.word(path))` keeps only the last week")
    default: error
    }
  }

  private func choose(_ number: UInt64?) throws -> StoredSnapshot {
    let (all, list) = (try snapshots(), "`registry-admin snapshots \(SafeText.word(path))` lists the snapshots")
    if let number {
      guard let found = all.last(where: { $0.number == number }) else {
        throw ToolError(.negative, "\(path) has no snapshot \(number)", hint: list)
      }
      return found
    }
    for var snapshot in all.reversed() {
      if snapshot.flaw == nil { snapshot.verify() }
      if let flaw = snapshot.flaw {
        Messages.warning("skipping snapshot \(snapshot.number), which \(flaw)")
        continue
      }
      let cluster = snapshot.manifest?.snapshot?.cluster
      if let other = all.last(where: { $0.manifest != nil && $0.manifest?.snapshot?.cluster != cluster }) {
        Messages.warning("\(path) also has snapshots of another cluster; the newest of those is \(other.number)")
      }
      return snapshot
    }
    throw ToolError(
      all.isEmpty ? .negative : .integrity, "\(path) has no complete snapshot",
      hints: all.isEmpty ? [] : ["--snapshot NUMBER restores an incomplete one"])
  }
}

extension Repository.NotARepository: ToolErrorConvertible {
  package var toolError: ToolError {
    ToolError(
      .negative, "\(path) is not a backup repository",
      hint: "`registry-admin backup --repository DIR` makes one in a new or empty folder")
  }
}

extension StoredSnapshot {
  var condition: String { "snapshot \(number) \(flaw ?? "is complete")" }
  var isStale: Bool { manifest?.snapshot?.isFresh == false }

  func warnOfFlaws() {
    if flaw != nil, manifest != nil { Messages.warning(condition) }
    if isStale { Messages.warning("snapshot \(number) may be stale: no majority confirmed its state") }
  }

  func loss(of file: LargeFile) -> String { "\(repository.path(of: file.hash)) is missing or damaged" }

  func json(_ options: OutputOptions) -> JSONObject {
    var object = JSONObject([("snapshot", .integer(Int64(number))), ("file", .string(Setup.absolute(path)))])
    object["created"] = manifest.map { .integer(Int64(clamping: $0.created)) } ?? .null
    object["baseKey"] = manifest?.base.map { .string(options.text($0)) } ?? .null
    object["storeSize"] = .integer(Int64(clamping: manifest?.storeSize ?? 0))
    object["files"] = .integer(Int64(files.count))
    object["secrets"] = .bool(manifest?.hasSecrets == true)
    object["complete"] = .bool(flaw == nil)
    object["stale"] = .bool(isStale)
    object["problem"] = flaw.map { .string($0) } ?? .null
    return object
  }
}
