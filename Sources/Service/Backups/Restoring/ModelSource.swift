import ByteCoding
package import HypercoreArchive

/// Where `restore --model` looks for a model.
package enum ModelSource {
  case snapshot(StoredSnapshot)
  /// The newest complete snapshot that has the model.
  case repository(Repository)

  /// - Parameter database: that of the node. If several histories have the model, its own is meant.
  func withModel<R>(
    _ text: String, for database: Fixed32, _ place: WorkPlace, _ reporter: any BackupReporter,
    _ body: (SavedModel) throws -> R
  ) throws -> R {
    func take<T>(_ snapshot: StoredSnapshot, mayPass: Bool = false, _ body: (SavedModel) throws -> T) throws -> T? {
      guard snapshot.manifest?.base != nil else { return nil }
      var lost: [LargeFile] = []
      return try snapshot.withStore(in: place, onLoss: { lost = $0 }) { store in
        for pack in lost.prefix(3) { reporter.warning(snapshot.repository.loss(of: pack)) }
        guard let model = try SavedModel(text, in: store, of: snapshot) else { return nil }
        guard mayPass, !lost.isEmpty, (try? model.versions.forEach(model.requireFiles)) == nil else {
          return try body(model)
        }
        reporter.warning(
          "skipping snapshot \(snapshot.number), because restoring \(text) "
            + "from it needs a file that is missing or damaged")
        return nil
      }
    }
    func search<T>(_ line: [StoredSnapshot], _ body: (SavedModel) throws -> T) throws -> T? {
      for var snapshot in line {
        if snapshot.flaw == nil { snapshot.verify() }
        if let flaw = snapshot.flaw {
          reporter.warning("skipping snapshot \(snapshot.number), which \(flaw)")
        } else if let result = try take(snapshot, mayPass: true, body) {
          return result
        }
      }
      return nil
    }
    func use(_ model: SavedModel) throws -> R {
      model.snapshot.warnOfFlaws(reporter)
      return try body(model)
    }
    func lack(_ subject: String) -> BackupFailure {
      BackupFailure(
        .negative, "\(subject) version of \(text)",
        hint: "choose a snapshot with --snapshot NUMBER; if you give a version id, give at least 7 of its digits")
    }
    switch self {
    case .snapshot(var snapshot):
      snapshot.verify()
      guard snapshot.manifest != nil else { throw BackupFailure(.integrity, snapshot.condition) }
      guard let result = try take(snapshot, use) else { throw lack("snapshot \(snapshot.number) has no") }
      return result
    case .repository(let repository):
      let catalog = try SnapshotCatalog(repository, place, reporter)
      catalog.warnOfUnreadable(reporter)
      guard catalog.readable.contains(where: { $0.flaw == nil }) else { throw catalog.lackOfSnapshots }
      var lines = catalog.lines
      if lines.count > 1 {
        let found = try lines.compactMap { try search($0, \.snapshot) }
        let own = found.filter { $0.manifest?.base == database }
        guard found.count < 2 || own.count == 1 else { throw catalog.choice(among: found) }
        if own.isEmpty, let other = found.first {
          reporter.warning("the model \(text) was found only in a snapshot of another database: \(other.origin)")
        }
        lines = [own.isEmpty ? found : own]
      }
      guard let result = try search(lines[0], use) else { throw lack("no complete snapshot has a") }
      return result
    }
  }
}
