import Basics
import ByteCoding
package import HypercoreArchive
import HypercoreCrypto

extension StoredSnapshot {
  package var condition: String { "snapshot \(number) \(flaw ?? "is complete")" }
  package var isStale: Bool { manifest?.snapshot?.isFresh == false }

  /// The beginning of the base key. A restored cluster has the same one, so that of its own id follows.
  package var databaseText: String? {
    guard let base = manifest?.base, let facts = manifest?.snapshot else { return nil }
    let isRestored = facts.cluster != SHA256.hash(base.bytes).description
    return KeyIdentifier.encode(base).prefix(8)
      + (isRestored ? "/" + SafeText.line(String(facts.cluster.prefix(4))) : "")
  }

  package var nodeText: String? {
    manifest?.snapshot?.nodeName.map { SafeText.line($0) }
      ?? manifest?.local.map { String(KeyIdentifier.encode($0).prefix(8)) }
  }

  package var createdText: String? { manifest.map { timeText(milliseconds: $0.created).prefix(19) + "Z" } }

  /// Whose snapshot it is, and what it holds.
  var origin: String {
    [
      databaseText.map { "database \($0)" }, nodeText.map { "node \($0)" }, createdText,
      manifest?.snapshot?.recordCount.map { counted($0, "record") }, manifest.map { sizeText($0.storeSize) }, flaw,
    ].compactMap(\.self).joined(separator: ", ")
  }

  package func warnOfFlaws(_ reporter: any BackupReporter) {
    if flaw != nil, manifest != nil { reporter.warning(condition) }
    if isStale {
      reporter.warning(
        "snapshot \(number) may lack recent writes: the node that was backed up could not "
          + "confirm with a majority of the indexers that it was up to date")
    }
  }
}

extension Repository {
  package func loss(of file: LargeFile) -> String { "\(path(of: file.hash)) is missing or damaged" }
}
