import ByteCoding
package import Definitions

/// How the registry keeps what was fetched from another hub, its *upstream* (docs/reference/formats/models.md §6).
///
/// Each of the upstream's commits is a branch. Its version has the files that were fetched so far, and the list of all.
package enum Mirror {
  package static let listPath = ".upstream.json"
  /// Of the versions that a node has made for a reader, and may drop again.
  package static let author = "upstream"
  fileprivate static let branchPrefix = "upstream/"
  private static let holdPrefix = "held/"

  /// The branch that marks another one as set by a person. While it exists, that one does not follow the upstream.
  package static func hold(of branch: String) -> String { holdPrefix + branch }

  package static func isHold(_ ref: String) -> Bool { ref.hasPrefix(holdPrefix) }

  /// Whether a branch is the registry's own, and so none of the upstream's.
  package static func isReserved(_ ref: String) -> Bool { isHold(ref) || commit(ofBranch: ref) != nil }

  package static func branch(of commit: VersionID) -> String { branchPrefix + commit.description }

  package static func commit(ofBranch name: String) -> VersionID? {
    name.hasPrefix(branchPrefix) ? VersionID(text: name.dropFirst(branchPrefix.count)) : nil
  }

  package static func message(_ source: String, _ commit: GitID, keeping count: Int, of total: Int) -> String {
    count < total ? "Part of \(source) at \(commit): \(count) of \(total) files" : "Copy of \(source) at \(commit)"
  }

  /// The model's address at the upstream.
  package static func source(of version: ModelVersion) -> Substring? {
    let words = version.message.split(separator: " ", maxSplits: 4)
    return words.count == 5 && ["Part", "Copy"].contains(words[0]) && words[1] == "of" && words[2].hasPrefix("http")
      ? words[2] : nil
  }

  /// The upstream's id of the commit that a version mirrors. If an earlier release made the version, the id has only
  /// its first 40 digits.
  package static func gitID(of version: ModelVersion) -> GitID? {
    guard list(in: version) != nil, let word = version.message.split(separator: " ").dropFirst(4).first else {
      return nil
    }
    return GitID(text: word.prefix(64)) ?? GitID(text: word.prefix(40))
  }

  /// The ``GitID/key`` of the commit that a version mirrors.
  package static func commit(of version: ModelVersion) -> VersionID? { gitID(of: version)?.key }

  /// A mirror's files can be published as an own model, so only ``VersionTable/isMirror(_:)`` tells for sure.
  package static func list(in version: ModelVersion) -> ModelVersion.File? {
    source(of: version) == nil ? nil : version.files.first { $0.path == listPath }
  }

  /// Whether a version lacks files of its commit. Its message then says how many.
  package static func isPart(_ version: ModelVersion) -> Bool {
    version.message.hasPrefix("Part") && list(in: version) != nil
  }
}

extension VersionID {
  package init?(text: some StringProtocol) {
    guard text.utf8.count == 2 * Self.byteCount, let bytes = Hex.decode(String(text)) else { return nil }
    self.init(bytes)
  }
}

extension VersionTable {
  /// The upstream's commits that a model has, each with the id of its version.
  package func commits(of name: String) throws -> [(commit: VersionID, id: VersionID)] {
    try refs(of: name, beginning: Mirror.branchPrefix).compactMap { ref in
      Mirror.commit(ofBranch: ref.name).map { ($0, ref.id) }
    }
  }

  /// The version of the mirrored commit that more than 40 digits of its id name.
  package func version(ofLongCommit digits: String, _ name: String) throws -> VersionID? {
    guard let key = VersionID(text: digits.prefix(2 * VersionID.byteCount)),
      let id = try ref(name, Mirror.branch(of: key))?.id, let known = try version(name, id).flatMap(Mirror.gitID(of:))
    else { return nil }
    let isCutShort = !known.isLong && GitID(text: digits) != nil
    return isCutShort || known.begins(with: digits) ? id : nil
  }

  /// The address of a mirror at its upstream; nil for an own model.
  package func source(of name: String) throws -> Substring? {
    try commits(of: name).first.flatMap { try version(name, $0.id) }.flatMap {
      Mirror.list(in: $0) == nil ? nil : Mirror.source(of: $0)
    }
  }

  /// The fullest version of the commit that a version of a mirror has a part of; for any other, the same one.
  package func fullest(_ name: String, _ id: VersionID) throws -> VersionID {
    guard try !commits(of: name).isEmpty, let commit = try version(name, id).flatMap(Mirror.commit(of:)) else {
      return id
    }
    return try ref(name, Mirror.branch(of: commit))?.id ?? id
  }

  /// Whether a person has set a branch of a mirror, and has not given it back.
  package func isHeld(_ name: String, _ branch: String) throws -> Bool {
    try ref(name, Mirror.hold(of: branch))?.isTag == false
  }

  package func isMirror(_ name: String) throws -> Bool { try source(of: name) != nil }
}
