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
  /// After this time, a branch is asked for again; nil for never.
  let refreshMilliseconds: UInt64?
  /// The most that fetched files may take.
  let byteCount: UInt64

  /// - Parameter patterns: those of a shell, for ids, paths or the names of entries. A star also stands for a slash.
  package init(_ hub: Upstream, patterns: [String], refreshMilliseconds: UInt64?, byteCount: UInt64) {
    (self.hub, self.patterns) = (hub, patterns.map { $0.lowercased() })
    (self.refreshMilliseconds, self.byteCount) = (refreshMilliseconds, byteCount)
  }

  private func patterns(for name: String) -> [String] {
    patterns.filter { pattern in
      [name, HubName.id(of: name), HubName.path(of: name)].contains { fnmatch(pattern, $0.lowercased(), 0) == 0 }
    }
  }

  /// All readers would get a gated or private model, so the operator must have named it.
  func check(_ name: String, isRestricted: Bool) throws(HubError) {
    guard isRestricted, !patterns(for: name).contains(where: { !$0.contains(where: "*?[".contains) }) else { return }
    let id = HubName.id(of: name)
    throw HubError(
      403,
      "\(id) is gated or private at the upstream, and all who read here would get it; --upstream-allow \(id) allows that",
      code: "GatedRepo")
  }

  /// Whether a commit could be fetched again. A hub goes on describing a model that it has gated or disabled, so this also begins to
  /// download the largest file that is kept.
  ///
  /// - Throws: when the upstream does not say.
  func stillGives(_ name: String, _ mirrored: Mirrored?, _ commit: VersionID) throws -> Bool {
    struct Enough: Error {}
    do {
      let information = try hub.information(name, "\(commit)")
      guard (try? check(name, isRestricted: information.isRestricted)) != nil else { return false }
      guard let mirrored, case let files = mirrored.kept?.version.files.compactMap({ mirrored.snapshot[$0.path] }),
        let largest = files?.max(by: { $0.byteCount < $1.byteCount })
      else { return true }
      try hub.download(largest, of: mirrored.snapshot) { _ in throw Enough() }
    } catch let failure as UpstreamFailure {
      if case .unavailable = failure { throw failure }
      return false
    } catch is Enough {}
    return true
  }

  /// Whether the upstream may hear of a name. A typing error must neither tell it a private one, nor load a stranger's model.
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
  /// Whether an entry that is no mirror begins so, in any case of the letters.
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
