import ByteCoding
import Registry

/// The versions that branches and tags have left, and that retention rules must spare because servers may still be
/// loading them.
///
/// Each promotion, rollback or deletion of a branch or tag adds a version. Commits are frequent, so a commit replaces
/// the version that the commit before has left on the same branch.
struct Displacements: Equatable {
  /// A branch is known by the key of its note in the view.
  typealias Branch = [UInt8]

  private enum Cause: Hashable {
    case release(VersionID)
    /// The last commit of a branch, or the first commit of its last upload in parts.
    case commit(Branch)
    /// The last commit of a branch, if that commit is a further part of an upload.
    case part(Branch)
  }

  private var versions: [Cause: VersionID] = [:]

  var ids: Set<VersionID> { Set(versions.values) }
  var count: Int { versions.count }

  /// Notes that a branch or tag that named a version was deleted, or was moved to another finished version.
  mutating func noteRelease(leaving id: VersionID) { versions[.release(id)] = id }

  /// - Parameter isFurtherPart: whether the commit continues the upload that made the version `id`. The version from
  ///   before that upload then stays, too, since it is the last one with all its files.
  mutating func noteCommit(to branch: Branch, leaving id: VersionID, isFurtherPart: Bool) {
    versions[.part(branch)] = isFurtherPart ? id : nil
    if !isFurtherPart { versions[.commit(branch)] = id }
  }

  /// Follows a branch whose model was renamed, moved to the trash, or undeleted.
  mutating func noteRenaming(of branch: Branch, to newBranch: Branch) {
    for cause in [Cause.commit, Cause.part] {
      guard let id = versions.removeValue(forKey: cause(branch)) else { continue }
      // A deleted branch of a former model may have had the new key.
      if let other = versions.updateValue(id, forKey: cause(newBranch)) { noteRelease(leaving: other) }
    }
  }

  mutating func remove(where isOver: (VersionID) -> Bool) { versions = versions.filter { !isOver($0.value) } }
}

/// A count, and for each version a `buffer` with its cause, and its id. Release 0.5.0 stored the key of a branch as the
/// cause of a promotion or rollback, and spares a version with any cause.
extension Displacements: CompactCodable {
  private static let tags = (release: UInt8(0), commit: UInt8(1), part: UInt8(2))

  private static func bytes(of cause: Cause) -> [UInt8] {
    switch cause {
    case .release(let id): [tags.release] + id.bytes
    case .commit(let branch): [tags.commit] + branch
    case .part(let branch): [tags.part] + branch
    }
  }

  func encode(into writer: inout Writer) {
    let items = versions.map { (cause: Self.bytes(of: $0.key), id: $0.value) }
    writer.uint(UInt64(items.count))
    for item in items.sorted(by: { $0.cause.lexicographicallyPrecedes($1.cause) }) {
      writer.buffer(item.cause)
      writer.value(item.id)
    }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    for _ in 0..<(try reader.count()) {
      let cause = try reader.buffer()
      let id = try reader.value(VersionID.self)
      switch cause.first {
      case Self.tags.commit: versions[.commit(Array(cause.dropFirst()))] = id
      case Self.tags.part: versions[.part(Array(cause.dropFirst()))] = id
      default: noteRelease(leaving: id)
      }
    }
  }
}
