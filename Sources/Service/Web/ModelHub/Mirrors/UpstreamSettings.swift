import Glibc
import HubProtocol
import Models
import Registry
import RegistryCalls
import RegistryNode
package import Upstream

/// What a node fetches from another hub when a client asks for it.
package struct UpstreamSettings: Sendable {
  let hub: Upstream
  private let patterns: [String]
  /// How long a mirrored branch is served before the upstream is asked again; nil to never refresh.
  let refreshMilliseconds: UInt64?
  /// The most disk space that fetched files may take.
  let byteCount: UInt64

  /// - Parameter patterns: shell globs for the allowed ids, paths or entry names. `*` also matches a slash.
  package init(_ hub: Upstream, patterns: [String], refreshMilliseconds: UInt64?, byteCount: UInt64) {
    (self.hub, self.patterns) = (hub, patterns.map { $0.lowercased() })
    (self.refreshMilliseconds, self.byteCount) = (refreshMilliseconds, byteCount)
  }

  private func patterns(for name: String) -> [String] {
    patterns.filter { pattern in
      [name, HubName.id(of: name), HubName.path(of: name)].contains { fnmatch(pattern, $0.lowercased(), 0) == 0 }
    }
  }

  /// Refuses a gated or private model unless a pattern names it without wildcards, since all readers would get it.
  func check(_ name: String, isRestricted: Bool) throws(HubError) {
    guard isRestricted, !patterns(for: name).contains(where: { !$0.contains(where: "*?[".contains) }) else { return }
    let id = HubName.id(of: name)
    throw HubError(
      403,
      "\(id) is gated or private at the upstream, and a mirror would expose it to all readers of this "
        + "registry; to mirror it anyway, start the node with --upstream-allow \(id)",
      code: "GatedRepo")
  }

  /// Whether a commit could be fetched again. A hub goes on describing a model that it has gated or disabled, so this
  /// also begins to download the largest file that is kept.
  ///
  /// - Throws: if the upstream is unavailable, so that the answer is unknown.
  func stillGives(_ name: String, _ mirrored: Mirrored?, _ commit: VersionID) throws -> Bool {
    struct Enough: Error {}
    do {
      let information = try hub.information(name, "\(mirrored?.snapshot.id ?? GitID(commit))", .never)
      guard (try? check(name, isRestricted: information.isRestricted)) != nil else { return false }
      guard let mirrored, case let files = mirrored.kept?.version.files.compactMap({ mirrored.snapshot[$0.path] }),
        let largest = files?.max(by: { $0.byteCount < $1.byteCount })
      else { return true }
      try hub.download(0..<largest.byteCount, of: largest, in: mirrored.snapshot, .never) { _ in throw Enough() }
    } catch let failure as UpstreamFailure {
      if failure.isOutage { throw failure }
      return false
    } catch is Enough {}
    return true
  }

  /// Whether a name may be looked up at the upstream. A typo must neither leak a private name, nor load a stranger's
  /// model.
  func allows(_ name: String, _ registry: SignedRegistry, _ permits: PermissionTable) throws -> Bool {
    let fitting = patterns(for: name)
    guard HubName.isValid(name), !fitting.isEmpty, try registry.mayMirror(name) else { return false }
    if try registry.notes.isMirror(name) { return true }
    guard try registry.notes.trash(of: name).allSatisfy({ try registry.wasFetched(as: name, keptAt: $0.place) == true })
    else { return false }
    guard let owner = HubName.owner(of: name)?.lowercased(),
      !fitting.contains(where: { $0.hasPrefix(owner + "/") || $0.hasPrefix("datasets/\(owner)/") })
    else { return true }
    let isOfWriter = permits.rights.grants.values.contains { grant in
      grant.right != .read && grant.isOfToken && grant.owner.lowercased() == owner
        || grant.prefixes?.contains {
          (owner + "/").hasPrefix($0.lowercased()) || $0.lowercased().hasPrefix(owner + "/")
        } == true
    }
    return try !isOfWriter && !registry.hasOwnEntry(below: owner + "/")
  }
}

extension SignedRegistry {
  /// Whether the name of any entry that is not a mirror starts with `prefix`, ignoring case.
  fileprivate func hasOwnEntry(below prefix: String) throws -> Bool {
    func next(after last: String, in start: String) throws -> String? {
      try entries.list(ListRequest(after: last, limit: 1)).entries.first.flatMap {
        $0.name.utf8.starts(with: start.utf8) ? $0.name : nil
      }
    }
    var starts = [""]
    for letter in prefix {
      starts = try starts.flatMap { start in Set([start + String(letter), start + letter.uppercased()]) }
        .filter { try next(after: $0, in: $0) != nil }
    }
    for start in starts {
      var last = start
      while let name = try next(after: last, in: start) {
        guard try mayMirror(name) else { return true }
        last = name
      }
    }
    return false
  }
}
