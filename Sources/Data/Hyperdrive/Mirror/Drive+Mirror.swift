import Hypercore
import JSON

/// How to make a drive equal to other files.
public struct MirrorOptions: Sendable {
  /// The folder or file to copy.
  public var path = DrivePath.root
  /// Whether to remove what the source does not have.
  public var removes = true
  /// Whether a copied file removes a folder of its name, and files that have the name of one of its folders. A drive can
  /// have both, a disk cannot.
  public var fitsDisks = false
  /// Whether readers see all changes at once.
  public var isOneChange = false
  /// Whether to report the changes only.
  public var isDryRun = false
  /// Whether to store changed files in pieces that they share with their previous versions; see
  /// `DriveBatch.put(_:isExecutable:metadata:sharing:)`.
  public var sharesPieces = false
  /// Whether contents stay in the files of the source that can have them (``SourceFile/file``), instead of being copied.
  public var leavesFiles = false

  /// Copies everything, and removes the rest.
  public init() {}
}

/// One change that makes a drive equal to other files.
public struct MirrorStep: Hashable, Sendable {
  /// What is done with a path.
  public enum Kind: String, Sendable { case add, change, remove }
  /// What is done.
  public let kind: Kind
  /// Where.
  public let path: DrivePath
  /// The size of the content that goes.
  public let removedByteCount: UInt64
  /// The size of the content that comes.
  public let addedByteCount: UInt64

  /// Makes a step, for code that copies files out of a drive.
  public init(kind: Kind, path: DrivePath, removedByteCount: UInt64, addedByteCount: UInt64) {
    self.kind = kind
    self.path = path
    self.removedByteCount = removedByteCount
    self.addedByteCount = addedByteCount
  }
}

/// Stores contents in ways of its own. Where it returns nil, the mirror does as usual.
package protocol ContentKeeper {
  /// Whether the drive has the bytes of a file, which has the size of that content.
  ///
  /// - Parameter isKnown: whether the file has not changed since it was copied.
  func holds(_ file: SourceFile, _ old: Content, isKnown: Bool) throws -> Bool?
  /// Stores the content of a file.
  func blob(of file: SourceFile, in batch: DriveBatch) throws -> Blob?
}

/// Thrown when a file of the source is opened that is no longer there. The mirror leaves its path as it is.
package struct VanishedFile: Error {
  package init() {}
}

extension Drive {
  /// Copies files into the drive. Files that are equal already are left alone; all their bytes are compared.
  ///
  /// - Parameter onStep: called before each change.
  /// - Returns: the number of files in the source.
  @discardableResult
  public func mirror(
    _ source: some MirrorSource, _ options: MirrorOptions = .init(), onStep: (MirrorStep) throws -> Void = { _ in }
  ) throws -> Int {
    try mirror(source, options, keeper: nil, onStep: onStep)
  }

  @discardableResult
  package func mirror(
    _ source: some MirrorSource, _ options: MirrorOptions, keeper: (any ContentKeeper)?,
    onStep: (MirrorStep) throws -> Void
  ) throws -> Int {
    try withoutActuallyEscaping(onStep) { onStep in
      func run(_ change: @escaping ((DriveBatch) throws -> Void) throws -> Void) throws -> Int {
        var mirror = Mirror(
          source: source, drive: self, options: options, keeper: keeper, onStep: onStep, change: change)
        return try mirror.run()
      }
      if options.isDryRun { return try run { _ in } }
      guard options.isOneChange else { return try run { try self.batch($0) } }
      return try batch { batch in try run { try $0(batch) } }
    }
  }
}

private struct Mirror<Source: MirrorSource> {
  let source: Source
  let drive: Drive
  let options: MirrorOptions
  let keeper: (any ContentKeeper)?
  let onStep: (MirrorStep) throws -> Void
  let change: ((DriveBatch) throws -> Void) throws -> Void
  /// What was removed. Until all changes are committed, the drive still has it.
  var removed: Set<DrivePath> = []
  /// The folders whose names no file has any more.
  var freed: Set<DrivePath> = [.root]

  mutating func run() throws -> Int {
    if options.removes {
      var files = try drive.files(in: options.path).collect()
      if options.path != .root, let file = try drive.file(options.path) { files.append(file) }
      for file in files where try source.sourceFile(file.path) == nil { try remove(file) }
    }
    var files = try source.sourceFiles(in: options.path)
    if options.path != .root, let file = try source.sourceFile(options.path) { files.append(file) }
    for file in files { do { try copy(file) } catch is VanishedFile {} }
    return files.count
  }

  private mutating func remove(_ file: DriveFile) throws {
    guard removed.insert(file.path).inserted else { return }
    try onStep(.init(kind: .remove, path: file.path, removedByteCount: size(of: file), addedByteCount: 0))
    try change { try $0.remove(file.path) }
  }

  private mutating func makeRoom(for path: DrivePath) throws {
    // With `removes`, these are gone already.
    guard !options.removes else { return }
    for file in try drive.files(in: path).collect() { try remove(file) }
    var folder = path.folder
    while freed.insert(folder).inserted {
      if let file = try drive.file(folder) { try remove(file) }
      folder = folder.folder
    }
  }

  private func size(of file: DriveFile) throws -> UInt64 { try file.content?.byteCount() ?? 0 }

  private mutating func copy(_ file: SourceFile) throws {
    let old = try drive.file(file.path)
    if options.fitsDisks, old == nil { try makeRoom(for: file.path) }
    let hasEqualContent = try old.map { try isContentEqual(file, $0) } ?? false
    if let old, hasEqualContent {
      let metadata = file.metadata ?? old.entry.metadata
      guard file.isExecutable != old.entry.isExecutable || metadata != old.entry.metadata else { return }
      try onStep(.init(kind: .change, path: file.path, removedByteCount: 0, addedByteCount: 0))
      var entry = old.entry
      (entry.isExecutable, entry.metadata) = (file.isExecutable, metadata)
      return try change { try $0.put(file.path, entry) }
    }
    try onStep(
      .init(
        kind: old == nil ? .add : .change, path: file.path, removedByteCount: old.map(size) ?? 0,
        addedByteCount: file.byteCount ?? 0))
    try change { try write(file, $0) }
  }

  private func write(_ file: SourceFile, _ batch: DriveBatch) throws {
    let metadata = file.metadata ?? .null
    guard file.link == nil, file.byteCount != nil else {
      return try batch.put(
        file.path, DriveEntry(isExecutable: file.isExecutable, link: file.link, metadata: metadata))
    }
    if let blob = try keeper?.blob(of: file, in: batch) {
      return try batch.put(file.path, DriveEntry(isExecutable: file.isExecutable, blob: blob, metadata: metadata))
    }
    let next = try file.open()
    if options.sharesPieces {
      var cutter = PieceCutter()
      return try batch.put(file.path, isExecutable: file.isExecutable, metadata: metadata) {
        try cutter.piece(from: next)
      }
    }
    try batch.put(file.path, isExecutable: file.isExecutable, metadata: metadata) { writer in
      let place = options.leavesFiles ? file.file : nil
      while let block = try next() {
        if let place { try writer.write(block: block, lyingIn: place) } else { try writer.write(block: block) }
      }
    }
  }

  private func isContentEqual(_ new: SourceFile, _ old: DriveFile) throws -> Bool {
    if new.link != nil || old.entry.link != nil {
      guard let new = new.link, let old = old.entry.link else { return false }
      return new.utf8.elementsEqual(old.utf8)
    }
    let isKnown = new.knownSequence == old.sequence
    if isKnown, new.file == nil, keeper == nil { return true }
    let content = try old.content
    guard try new.byteCount == content?.byteCount() else { return false }
    guard let content else { return true }
    if let holds = try keeper?.holds(new, content, isKnown: isKnown) { return holds }
    let isStored = try content.isStored()
    if let file = new.file, let stamp = file.stamp, try options.leavesFiles || !isStored && content.liesInFiles() {
      guard try isKnown || content.isEqual(to: new.open()) else { return false }
      // A file that counted as missing, because it was moved or touched, is found again.
      if !options.isDryRun { try content.leave(to: file.path, stamp) }
      return true
    }
    // What is missing is stored again.
    guard isStored else { return false }
    if isKnown { return true }
    var reader = try content.reader()
    let next = try new.open()
    // Both sides may have other blocks.
    var (ours, theirs): (ArraySlice<UInt8>, ArraySlice<UInt8>) = ([], [])
    while true {
      while ours.isEmpty, let block = try reader.next() { ours = block[...] }
      while theirs.isEmpty, let block = try next() { theirs = block[...] }
      let count = min(ours.count, theirs.count)
      guard count > 0 else { return ours.isEmpty && theirs.isEmpty }
      guard ours.prefix(count) == theirs.prefix(count) else { return false }
      ours = ours.dropFirst(count)
      theirs = theirs.dropFirst(count)
    }
  }
}
