import Corestore
import HypercoreArchive
import JSON
import ToolKit

/// Deletes the snapshots that a ``ThinningRule`` lets go, and then the files that no other one needs.
struct Thinning {
  private let numbers: [UInt64]
  private let fileCount: Int
  private let byteCount: UInt64
  private let unreadable: StoredSnapshot?
  private let isDryRun: Bool

  init(_ repository: Repository, age: DurationArgument, keepsCount: Bool, isDryRun: Bool = false) throws {
    var (all, verified) = (try repository.snapshots(), Set<Int>())
    // A damaged snapshot must not be the reason why a sound one goes.
    while let position = ThinningRule.protected(all).subtracting(verified).first {
      all[position].verify()
      verified.insert(position)
    }
    let expired = ThinningRule(age: UInt64(age.milliseconds), now: SystemClock.milliseconds(), keepsCount: keepsCount)
      .expired(all)
    let needed = Set(all.indices).subtracting(expired).flatMap { all[$0].files.map(\.hash) }
    let size = expired.reduce(0) { $0 + all[$1].size }
    if !isDryRun { try repository.remove(expired.map { all[$0] }) }
    unreadable = all.first { $0.manifest == nil }
    let files = try unreadable == nil ? repository.removeFiles(except: Set(needed), isDryRun: isDryRun) : []
    (numbers, fileCount, byteCount) = (expired.map { all[$0].number }, files.count, files.reduce(size, +))
    self.isDryRun = isDryRun
  }

  var isEmpty: Bool { numbers.isEmpty && fileCount == 0 }

  var text: String {
    "\(isDryRun ? "would delete" : "deleted") \(counted(numbers.count, "snapshot")) and \(counted(fileCount, "file")), "
      + sizeText(byteCount)
  }

  var json: JSON {
    [
      "snapshots": .array(numbers.map { .integer(Int64($0)) }), "files": .integer(Int64(fileCount)),
      "size": .integer(Int64(byteCount)),
    ]
  }

  func requireSuccess() throws {
    guard let unreadable else { return }
    throw ToolError(
      .integrity, "no large file is deleted while \(unreadable.condition)",
      hint: "replace \(unreadable.path) from a copy of the repository, or remove it")
  }
}
