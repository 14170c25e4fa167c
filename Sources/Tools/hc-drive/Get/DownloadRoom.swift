import Corestore
import Glibc
import Hyperdrive
import Models
import StoreToolKit
import SystemPackage

/// The space that a download needs on the disks of the store and of the target folder. When in doubt, it counts too
/// little: each large file takes its space before it is written.
struct DownloadRoom {
  private let store: String
  private let target: FolderTarget?
  /// Whether large files of the target can share their space with those of the store.
  private let clones: Bool
  private var (inStore, growth, largestReplaced, inPlace, allAtOnce): (UInt64, UInt64, UInt64, UInt64, UInt64) = (
    0, 0, 0, 0, 0
  )

  init(store: String, target: FolderTarget?) {
    (self.store, self.target) = (store, target)
    let probe = try? FileReader(Room(store: store).reserve)
    clones = target.map { probe?.descriptor.clones(into: $0.path) == true } ?? false
  }

  mutating func addToStore(_ byteCount: UInt64) { inStore = inStore.addingWithoutOverflow(byteCount) }

  /// Counts a file that arrives in the target, beside the one that it replaces.
  mutating func addInPlace(_ byteCount: UInt64) { inPlace = inPlace.addingWithoutOverflow(byteCount) }

  /// Counts a file that is written from the store.
  mutating func add(_ file: DriveFile) throws {
    let size = file.knownByteCount
    guard let target, FolderTarget.problem(file.path) == nil, !clones || size < FileSize.ownFile else { return }
    let old = try target.status(of: file.path).map { UInt64(clamping: $0.st_size) } ?? 0
    growth = growth.addingWithoutOverflow(size - min(size, old))
    if size != old { largestReplaced = max(largestReplaced, min(size, old)) }
    allAtOnce = allAtOnce.addingWithoutOverflow(size)
  }

  /// Refuses a download that cannot fit.
  ///
  /// - Parameter freed: the bytes that are removed from the target between fetching and writing.
  /// - Returns: whether to write large files into the target while they arrive. That is faster, but needs room for all
  ///   of them beside those that they replace.
  func check(freed: UInt64) throws -> Bool {
    let again = "free some space, and run the same command again"
    var (one, two) = (stat(), stat())
    let isShared =
      target.map { stat(store, &one) == 0 && stat($0.path, &two) == 0 && one.st_dev == two.st_dev } ?? false
    let hints = [
      inStore < FileSize.large || target == nil
        ? again : again + "; with --in-place, files of 64 MiB or more need no copy in the store"
    ]
    if !isShared { try DiskSpace.require(inStore, in: store, hints: hints) }
    guard let target else { return false }
    let fetched = inPlace.addingWithoutOverflow(isShared ? inStore : 0)
    let written = growth.addingWithoutOverflow(largestReplaced)
    try DiskSpace.require(
      fetched.addingWithoutOverflow(written - min(written, freed)), in: target.path, hints: isShared ? hints : [again])
    return !clones && fetched.addingWithoutOverflow(allAtOnce) < DiskSpace.free(target.path) ?? .max
  }
}
