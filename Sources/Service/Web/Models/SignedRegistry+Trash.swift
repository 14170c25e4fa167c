import Basics
import ByteCoding
package import Registry

/// The words by which `hc-drive undelete` brings something back.
package struct TrashAddress: Sendable {
  /// `NAME` or `NAME@REVISION`.
  package let text: String
  /// The value of `--as`, if the command needs that option.
  fileprivate var newName: String?

  /// Stands for a name that the user must choose, since another model has the old name.
  fileprivate static let freeName = "NAME"

  package init(_ text: String) { self.text = text }

  package var remedy: String {
    let option = newName.map { " --as " + SafeText.word($0) } ?? ""
    return "`hc-drive undelete\(option) \(SafeText.word(text))` restores it"
      + (newName == Self.freeName ? " under an unused name" : "")
  }
}

extension SignedRegistry {
  /// The deletions of the model with this present name, the newest first. If there is none, the deletions that were made
  /// under the name, unless another model has the name now.
  ///
  /// - Parameters:
  ///   - revision: a branch, a tag or the beginning of an id that a deletion must have.
  ///   - evenIfTaken: also gives the deletions that were made under the name when another model has the name.
  package func deletions(
    of name: String, _ revision: String?, evenIfTaken: Bool = false
  ) throws -> [TrashOwners.Deletion] {
    let all = try TrashOwners(notes).deletions { item in
      try (!item.isWholeModel || item.name.isExactly(name)) && revision.map { try has($0, in: item) } ?? true
    }
    let own = all.filter { (revision == nil ? [$0.name] : $0.names).contains { $0.isExactly(name) } }
    guard own.isEmpty, try evenIfTaken || entries.get(name) == nil else { return own }
    return all.filter { $0.item.name.isExactly(name) }
  }

  /// The same for `NAME[@REVISION]`.
  package func deletions(naming text: String, evenIfTaken: Bool = false) throws -> [TrashOwners.Deletion] {
    let found = try deletions(of: text, nil, evenIfTaken: evenIfTaken)
    guard found.isEmpty, let sign = text.lastIndex(of: "@") else { return found }
    return try deletions(of: String(text[..<sign]), String(text[sign...].dropFirst()), evenIfTaken: evenIfTaken)
  }

  /// Whether a deletion has a version with this branch, tag or beginning of an id.
  package func has(_ revision: String, in item: TrashItem) throws -> Bool {
    try notes.ref(item.place, revision) != nil || !ids(of: item.place, beginning: revision).isEmpty
  }

  /// How to bring back a version of a model, if the trash has the version. The address has no other name than `name`.
  package func findInTrash(_ name: String, _ revision: String) -> TrashAddress? {
    // Clients often ask for branches that do not exist, and that must not read the whole trash.
    guard revision.allSatisfy(\.isHexDigit) || (try? hasDeletedRef(revision, name)) == true,
      let deletion = try? deletions(of: name, revision).first
    else { return nil }
    var address = TrashAddress("\(name)@\(revision)")
    guard (try? entries.get(name)) != nil else { return address }
    switch deletion.owner {
    // The versions of another model may have been deleted under this name.
    case .model(let owner): if !owner.isExactly(name) { return nil }
    case .deleted: address.newName = TrashAddress.freeName
    case .unclear: address.newName = name
    }
    return address
  }

  private func hasDeletedRef(_ ref: String, _ name: String) throws -> Bool {
    try ([name] + notes.formerNames(of: name)).flatMap { try notes.trash(of: $0) }.contains { try has(ref, in: $0) }
  }

  /// How to bring back a whole model.
  package func address(ofModel item: TrashItem, alwaysByID: Bool = false) throws -> TrashAddress {
    let isNewest = try notes.trash(of: item.name).first(where: \.isWholeModel) == item
    let isTaken = try entries.get(item.name) != nil
    let id = try alwaysByID || isTaken || !isNewest ? face(of: item)?.id : nil
    var address = TrashAddress(item.name + (id.map { "@\($0.short)" } ?? ""))
    if isTaken { address.newName = TrashAddress.freeName }
    return address
  }

  /// The version that stands for a deletion in lists: that of `main`, or else the newest.
  package func face(of item: TrashItem) throws -> (id: VersionID, title: String)? {
    try (notes.ref(item.place, ModelOperation.main)?.id ?? history(of: item.place).first?.id).map { id in
      (id, String(((try? version(item.place, id))?.message ?? "").prefix { !$0.isNewline }))
    }
  }

  /// The size of the files of a deletion. Other versions may have them, too.
  package func byteCount(of item: TrashItem) throws -> UInt64 {
    try byteCount(onlyOf: Set(notes.standings(of: item.place).map(\.id)), item.place)
  }
}
