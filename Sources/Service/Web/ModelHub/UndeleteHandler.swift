import HTTP
import HubProtocol
import JSON
import Models
import Registry
import RegistryNode

/// Brings a model or some of its versions back from the trash, as `hc-drive undelete` does.
struct UndeleteHandler {
  private let request: HubRequest
  private let readerPool: StoreReaderPool

  init(_ request: HubRequest, _ readerPool: StoreReaderPool) { (self.request, self.readerPool) = (request, readerPool) }

  func undelete() throws {
    let (body, name) = try deletedModel()
    let newName = try body["toRepo"]?.nonEmptyText.map { try HubName.name(of: $0, type: body["type"]?.string) }
    // The rights come first, so that a refusal tells nothing about another team's trash.
    for name in [name] + [newName].compactMap(\.self) { try request.checkRight(toWrite: name) }
    let access = try readerPool.access(for: request.caller)
    let signed = try access.read()
    let revision = body["revision"]?.nonEmptyText
    let visible = try signed.deletions(of: name, revision, evenIfTaken: true).filter {
      $0.names.allSatisfy(request.maySee)
    }
    guard !visible.isEmpty else {
      throw HubError(404, "the trash contains no version of \(name)\(revision.map { "@\($0)" } ?? "")")
    }
    let deletions = visible.filter { $0.names.allSatisfy(request.mayWrite) }
    guard !deletions.isEmpty else {
      throw HubError(
        403,
        "cannot restore the versions: their model has been renamed, and this "
          + "token has no permission to write under the new name")
    }
    let undeletion = try plan(deletions, as: newName, signed)
    try request.transfer.checkWaiting()
    let restored = try undeletion.carryOut(with: access)
    guard restored.count == undeletion.deletions.count else {
      throw HubError(
        409,
        "some versions were not restored, and remain in the trash: either the model \(undeletion.target) "
          + "already uses the names of their branches or tags, or another write changed the model at the same time"
      )
    }
    if try access.read().hasTagsAgainstRule(undeletion.target) {
      request.warn(
        "some restored versions were given a tag named \(RetentionRule.tagPrefix)ID, "
          + "because the retention rule would otherwise delete them again")
    }
    let ids = try restored.flatMap { try signed.notes.standings(of: $0.item.place) }.map { JSON.string("\($0.id)") }
    request.answer([
      "name": .string(HubName.id(of: undeletion.target)), "entry": .string(undeletion.target), "versions": .array(ids),
    ])
  }

  /// The body and the name in it. A name without an owner means that of the token's owner, unless the trash has the
  /// name as it is.
  private func deletedModel() throws -> (body: JSON, name: String) {
    let (body, owned) = try request.model(taking: ["revision", "toRepo"])
    guard body["organization"]?.nonEmptyText == nil,
      case let plain = try HubName.name(of: body["name"]?.string ?? "", type: body["type"]?.string),
      plain != owned, request.mayWrite(plain),
      try !readerPool.now({ try $0.deletions(of: plain, nil, evenIfTaken: true) }).isEmpty
    else { return (body, owned) }
    return (body, plain)
  }

  private func plan(
    _ deletions: [TrashOwners.Deletion], as newName: String?, _ signed: SignedRegistry
  ) throws -> Undeletion {
    do {
      return try Undeletion(of: deletions, as: newName, in: signed) {
        try check(target: $0, isNew: $0 == newName, signed)
      }
    } catch let obstacle as Undeletion.Obstacle {
      let text =
        switch obstacle {
        case .unclearOrigin(let name):
          "the deleted versions may belong to an earlier model that was also named "
            + "\(name); toRepo names the model to restore them into"
        case .nameTaken(let name):
          "another model named \(name) now exists; toRepo names the new OWNER/NAME for the restored model"
        case .noModel(let name, nil):
          "only versions were deleted, not a whole model, and there is no model \(name) "
            + "to restore them into; set toRepo to an existing model"
        case .noModel(_, let model?):
          "these versions and their model were deleted separately; restore the "
            + "model \(model.text) first, and then the versions"
        }
      throw HubError(409, text)
    }
  }

  /// - Parameter isNew: whether the caller has chosen the name.
  private func check(target: String, isNew: Bool, _ signed: SignedRegistry) throws {
    guard try signed.entries.get(target) == nil else { return }
    if isNew { try HubName.check(new: target) }
    // Clients ignore the case of names, so they could not tell the two models apart.
    if let other = try signed.notes.name(like: target, among: request.maySee), try signed.has(other), other != target {
      throw HubError(
        409, "another model named \(other) now exists; toRepo names the new OWNER/NAME for the restored model")
    }
  }
}

extension JSON {
  /// The text, unless it is empty. The hub treats an empty parameter as absent.
  fileprivate var nonEmptyText: String? { string.flatMap { $0.isEmpty ? nil : $0 } }
}
