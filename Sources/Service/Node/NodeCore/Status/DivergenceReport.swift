import Autobase
package import ByteCoding
import Hypercore
package import HypercoreCrypto
import Registry

/// Reports which members' views have diverged, and at which operation.
struct DivergenceReport {
  private let node: RegistryNode
  private let dissent: Dissent?
  private let record: DivergenceRecord

  init(_ node: RegistryNode) throws {
    (self.node, dissent, record) = (node, try node.base.dissent(), try node.divergenceRecord())
  }

  /// Whether the node's view is known to have diverged from the majority's.
  var hasDiverged: Bool { record.parting != nil || dissent?.isOutnumbered == true && !node.base.isIndexer }

  /// Whether the node may ask to become an indexer: its view has not diverged, and awaits no check.
  var isFitToVote: Bool { !hasDiverged && record.state == .sound }

  /// - Parameter members: what the other members say of themselves.
  func waits(_ members: [LiveStatus.Node], _ name: (Fixed32) -> String) -> [NodeWait] {
    let signers = dissent?.signers ?? []
    func names(_ keys: [Fixed32]) -> String { keys.map(name).joined(separator: ", ") }
    func place(_ entry: Checkout?, _ signer: Fixed32?) -> String {
      (entry.map { node.text(of: $0, name) } ?? signer.flatMap { parting(from: $0, name) }).map { ", first at \($0)" }
        ?? ""
    }
    var waits: [NodeWait] = []
    if hasDiverged {
      let others = node.base.activeIndexers.filter { $0 != node.localKey }
      waits.append(
        NodeWait(
          .diverged,
          "the same programs as \(names(others)): this node's view differs from the view that those "
            + "indexers sign\(place(record.parting, signers.first)). Copy their programs to this node. If the "
            + "difference follows an upgrade, run `registry-admin recompute` instead", from: others))
    } else if dissent?.isOutnumbered == true {
      waits.append(
        NodeWait(
          .noAgreement,
          "a majority that agrees on the view: this node's view differs from the view of "
            + "\(names(signers))\(place(nil, signers.first)); give all members the same deterministic programs",
          from: signers))
    } else if record.state != .sound {
      waits.append(
        NodeWait(.replay, "a check of the downloaded view: the node must compute the same view from the logs"))
    }
    var odd = members.compactMap { member in member.parting.map { (key: member.key, entry: Optional($0)) } }
    if !hasDiverged, dissent?.isOutnumbered == false {
      odd += signers.filter { key in !odd.contains { $0.key == key } }.map { ($0, nil) }
    }
    return waits
      + odd.map { key, entry in
        NodeWait(
          .oddMember,
          "\(name(key)) to compute the same view as this node: the two views "
            + "differ\(place(entry, key)); compare the programs of the two nodes",
          from: [key])
      }
  }

  /// Describes where the view diverged from a signer's. Signatures only narrow that down to a range of entries, in
  /// which the operations of programs, if any, are the likely cause.
  private func parting(from signer: Fixed32, _ name: (Fixed32) -> String) -> String? {
    guard let range = node.base.parting(from: signer), let definition = try? node.records.definition(),
      let batches = try? node.base.appliedBatches(in: range, limit: 256)
    else { return nil }
    let all = batches.flatMap { batch in
      batch.values.map { (entry: Checkout(key: batch.writer, length: $0.length), $0.value) }
    }
    let ofPrograms = all.filter {
      definition.parts(of: $0.1).contains { if case .program = try? definition.operation($0) { true } else { false } }
    }
    let suspects = ofPrograms.isEmpty ? all : ofPrograms
    return suspects.first.map { node.text(of: $0.entry, name) + (suspects.count > 1 ? " or soon after" : "") }
  }
}

extension RegistryNode {
  /// Describes a log entry for messages, with the name of its operation.
  package func text(of entry: Checkout, _ name: (Fixed32) -> String = { KeyIdentifier.encode($0) }) -> String {
    let operation = (try? base.storage.isStored(entry.key) && entry.length > 0 ? base.value(of: entry) : nil).flatMap {
      value in
      (try? records.definition()).flatMap { $0.shown($0.parts(of: value).first ?? value)?.name }
    }
    return (operation.map { "the operation \($0) in " } ?? "") + "log entry \(entry.length) of \(name(entry.key))"
  }
}
