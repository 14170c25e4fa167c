package import ByteCoding

/// The files of a model at one time, and the state of the drive that has them (docs/reference/formats/models.md §1).
package struct ModelVersion: Sendable, Hashable {
  /// The first blocks of a log.
  package struct Pin: Sendable, Hashable {
    package let key: Fixed32
    package let fork: UInt64
    package let length: UInt64
    package let treeHash: Fixed32

    package init(key: Fixed32, fork: UInt64, length: UInt64, treeHash: Fixed32) {
      (self.key, self.fork, self.length, self.treeHash) = (key, fork, length, treeHash)
    }
  }

  package struct File: Sendable, Hashable {
    package enum Kind: UInt64, Sendable { case plain, executable, link }

    /// Without a slash in front.
    package let path: String
    package let kind: Kind
    package let byteCount: UInt64
    /// The SHA-256 of the content, or of the text of a link.
    package let hash: Fixed32

    package init(path: String, kind: Kind, byteCount: UInt64, hash: Fixed32) {
      (self.path, self.kind, self.byteCount, self.hash) = (path, kind, byteCount, hash)
    }
  }

  /// The source of a version whose drive was made for versions, and has no other use.
  package static let published = "publish"
  package static let pinned = "pin"
  package static let maximumSize = 1 << 20

  package let list: Pin
  package let contents: Pin
  package var parent: VersionID?
  /// Milliseconds since 1970.
  package var time: UInt64 = 0
  package var author = ""
  package var message = ""
  package var source = Self.published
  package var files: [File]

  package init(list: Pin, contents: Pin, files: [File]) {
    (self.list, self.contents, self.files) = (list, contents, files)
  }

  package var drive: Fixed32 { list.key }
  /// Stops at 2^62, since a writer chooses the sizes.
  package var byteCount: UInt64 { files.reduce(0) { min($0 + $1.byteCount, 1 << 62) } }

  /// Whether both have the same paths and bytes. Texts alone would take two spellings of a path for one.
  package func hasSameFiles(as other: ModelVersion) -> Bool {
    files.elementsEqual(other.files) { $0 == $1 && $0.path.isExactly($1.path) }
  }

  package struct Change: Sendable {
    package enum Kind: String, Sendable { case add, change, remove }

    package let kind: Kind
    package let path: String
  }

  /// How its files differ from others, in the order of their paths.
  package func changes(since others: [File]) -> [Change] {
    var old = Dictionary(others.map { (ExactText($0.path), $0) }) { first, _ in first }
    let changes = files.compactMap { file -> Change? in
      let before = old.removeValue(forKey: ExactText(file.path))
      return before == file ? nil : Change(kind: before == nil ? .add : .change, path: file.path)
    }
    return (changes + old.keys.map { Change(kind: .remove, path: $0.text) }).sorted {
      ExactText($0.path) < ExactText($1.path)
    }
  }
}

extension ModelVersion: CompactCodable {
  package func encode(into writer: inout Writer) {
    for pin in [list, contents] {
      writer.fixed32(pin.key)
      writer.uint(pin.fork)
      writer.uint(pin.length)
      writer.fixed32(pin.treeHash)
    }
    writer.buffer(parent?.bytes ?? [])
    writer.uint(time)
    for text in [author, message, source] { writer.string(text) }
    writer.uint(UInt64(files.count))
    for file in files {
      writer.string(file.path)
      writer.uint(file.kind.rawValue)
      writer.uint(file.byteCount)
      writer.fixed32(file.hash)
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    func pin(_ reader: inout Reader) throws(DecodingError) -> Pin {
      Pin(key: try reader.fixed32(), fork: try reader.uint(), length: try reader.uint(), treeHash: try reader.fixed32())
    }
    self.init(list: try pin(&reader), contents: try pin(&reader), files: [])
    parent = VersionID(try reader.buffer())
    time = try reader.uint()
    (author, message, source) = (try reader.string(), try reader.string(), try reader.string())
    for _ in 0..<(try reader.count(minimumSize: 35)) {
      let (path, number) = (try reader.string(), try reader.uint())
      guard let kind = File.Kind(rawValue: number) else { throw .unknown(what: "kind of file", value: number) }
      files.append(File(path: path, kind: kind, byteCount: try reader.uint(), hash: try reader.fixed32()))
    }
  }
}
