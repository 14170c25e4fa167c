import ByteCoding
import Hypercore

#if canImport(Glibc)
internal import Glibc
#endif

extension Corestore {
  private static let placeProperty = "place"

  /// Makes a copied store the original, for example after a move to another disk or machine. The store from which it
  /// was copied must never run again.
  ///
  /// - Parameter finish: runs in the same transaction.
  /// - Throws: ``StoreError``; ``UnsafeWriteError/linkedDatabase(path:other:)``.
  @discardableResult
  public static func adopt<R>(directory: String, _ finish: (Corestore) throws -> R) throws -> R {
    let store = try Corestore(unchecked: directory, StoreOptions(create: false))
    if let problem = try store.placeProblem(), case .linkedDatabase = problem { throw problem }
    return try store.write {
      let result = try finish(store)
      guard let place = try store.place() else { return result }
      // In a folder that was not copied, another database is an older one.
      if let known = try store.knownPlace(), !known.isSameFile(as: place), known.folder == place.folder,
        known.hasSameFolder
      {
        try store.beginDoubt()
      }
      try store.remember(place)
      return result
    }
  }

  /// The reason to refuse opening the store for writing. Nil when there is none, or when it cannot be determined.
  ///
  /// - Throws: an error of the storage.
  public func placeProblem() throws -> UnsafeWriteError? {
    guard let directory = (context.storage as? SQLiteStorage)?.directory, let place = try place(),
      let known = try knownPlace(), known.key == place.key
    else { return nil }
    guard known.isSameFile(as: place) else {
      return .copiedStore(path: directory, original: known.folder, isOriginalThere: known.isThere)
    }
    // One folder may have several paths but has one write-ahead log. Two folders have two.
    let file = "/" + SQLiteStorage.fileName
    guard Self.isSame(known.folder + file, place.folder + file), !Self.isSame(known.folder, place.folder) else {
      return nil
    }
    return .linkedDatabase(path: directory, other: known.folder)
  }

  /// Throws when the store must not be written. Otherwise records its place, and whether it has lost writes.
  func claimPlace() throws {
    try rememberPlace()
    try noticeLostWrite()
  }

  private func rememberPlace() throws {
    guard let storage = context.storage as? SQLiteStorage,
      let place = try context.read({ try place().flatMap { try knownPlace() == $0 ? nil : $0 } })
    else { return }
    if let problem = try placeProblem() { throw problem }
    // Do not wait for other writers: the next process that opens the store can record the place too.
    storage.withoutWaiting { try? context.write(durability: .relaxed) { try remember(place) } }
  }

  /// The current place of the store. Nil when it cannot be determined, or when the primary key is missing: such a store
  /// signs no logs that a copy could sign too.
  private func place() throws -> StorePlace? {
    guard let storage = context.storage as? SQLiteStorage, (try? primaryKey()) != nil,
      let key = try context.read({ try context.storage.property(PrimaryKeyBox.property) })
    else { return nil }
    return StorePlace(database: storage.database.path, key: Hex.encode(key))
  }

  /// The place of the store when it was last opened for writing.
  private func knownPlace() throws -> StorePlace? {
    try context.read { try context.storage.property(Self.placeProperty) }.flatMap { StorePlace($0) }
  }

  private func remember(_ place: StorePlace) throws {
    try context.storage.setProperty(Self.placeProperty, place.encoded)
  }

  private static func isSame(_ path: String, _ other: String) -> Bool {
    var (one, two) = (stat(), stat())
    guard stat(path, &one) == 0, stat(other, &two) == 0 else { return false }
    return one.st_dev == two.st_dev && one.st_ino == two.st_ino
  }
}

extension SQLiteStorage {
  /// Runs `body` with writes that fail at once when another process is writing.
  func withoutWaiting(_ body: () -> Void) {
    let patience = patienceMilliseconds
    patienceMilliseconds = 0
    body()
    patienceMilliseconds = patience
  }
}
