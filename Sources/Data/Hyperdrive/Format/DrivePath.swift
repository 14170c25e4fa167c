/// The place of a file or folder in a drive: the UTF-8 bytes of `/folder/file`, or none for the root.
///
/// Paths are compared by their bytes. Two spellings of one text, such as `é` as one or two characters, are two paths.
///
/// Source: docs/reference/formats/hyperdrive.md §4.
public struct DrivePath: Hashable, Sendable {
  /// The bytes, with a slash before each part.
  public let bytes: [UInt8]

  /// The folder that contains everything.
  public static let root = DrivePath(unchecked: [])

  /// Takes the bytes as another writer stored them, which may be no path at all; see ``diskProblem``.
  package init(unchecked bytes: [UInt8]) { self.bytes = bytes }

  /// How names are split into parts.
  public enum Convention: Sendable {
    /// Both kinds of slashes separate parts, and the beginning of a URL or of a Windows path is dropped. JavaScript
    /// programs look files up like that.
    case javaScript
    /// Only `/` separates parts.
    case unix
  }

  /// Resolves a name: `.` and empty parts are dropped, and `..` drops the part before it.
  ///
  /// - Parameter base: where a name without a slash in front begins.
  /// - Throws: ``DriveError/aboveRoot(_:)``.
  public init(
    _ name: some StringProtocol, in base: DrivePath = .root, convention: Convention = .javaScript
  ) throws(DriveError) {
    let bytes = Array(name.utf8)
    let slash = UInt8(ascii: "/")
    func isSeparator(_ byte: UInt8) -> Bool {
      byte == slash || (convention == .javaScript && byte == UInt8(ascii: "\\"))
    }
    var parts = bytes.split(omittingEmptySubsequences: false, whereSeparator: isSeparator)[...]
    var isAbsolute = bytes.first.map(isSeparator) ?? false
    if convention == .javaScript, !isAbsolute, parts.count > 1, let scheme = parts.first,
      scheme.last == UInt8(ascii: ":")
    {
      // `C:` and `file:` stand before a path, any other scheme before a host.
      parts = parts.dropFirst(
        String(decoding: scheme, as: UTF8.self).utf16.count == 2 || scheme.elementsEqual("file:".utf8) ? 1 : 3)
      isAbsolute = true
    }
    var resolved = isAbsolute ? [] : base.parts
    for part in parts where !part.isEmpty && !part.elementsEqual(".".utf8) {
      guard part.elementsEqual("..".utf8) else {
        resolved.append(part)
        continue
      }
      if resolved.popLast() == nil { throw .aboveRoot(String(name)) }
    }
    self.bytes = resolved.flatMap { [slash] + $0 }
  }

  /// The names of the folders, and of the file.
  public var parts: [ArraySlice<UInt8>] {
    bytes.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).dropFirst().map { $0 }
  }

  /// The last part; empty for the root.
  public var name: ArraySlice<UInt8> { parts.last ?? [] }

  /// The folder that contains it. The root contains itself.
  public var folder: DrivePath {
    DrivePath(unchecked: Array(bytes[..<(bytes.lastIndex(of: UInt8(ascii: "/")) ?? 0)]))
  }

  /// Whether this is another path in a folder, at any depth.
  public func isBelow(_ folder: DrivePath) -> Bool {
    bytes.count > folder.bytes.count && bytes.starts(with: folder.bytes)
      && bytes[folder.bytes.count] == UInt8(ascii: "/")
  }

  /// The member of this folder with a name.
  package func appending(_ name: some Sequence<UInt8>) -> DrivePath {
    DrivePath(unchecked: bytes + [UInt8(ascii: "/")] + name)
  }
}

extension DrivePath: Comparable {
  /// The order in which a drive lists its files.
  public static func < (a: DrivePath, b: DrivePath) -> Bool { a.bytes.lexicographicallyPrecedes(b.bytes) }
}

extension DrivePath: CustomStringConvertible {
  /// The path as text.
  public var description: String { bytes.isEmpty ? "/" : String(decoding: bytes, as: UTF8.self) }
}

extension DrivePath {
  /// Why the path cannot be a file on a disk; nil if it can.
  ///
  /// The writer of a drive chooses every byte of its paths, and no other program has to have resolved them.
  public var diskProblem: String? {
    guard !bytes.isEmpty else { return "it is the root folder" }
    guard bytes.first == UInt8(ascii: "/") else { return "it does not begin with a slash" }
    for part in parts {
      if part.isEmpty { return "it has an empty component" }
      if part.elementsEqual(".".utf8) || part.elementsEqual("..".utf8) { return "it has . or .. as a component" }
      if part.contains(0) { return "it contains a NUL byte" }
      if part.count > 255 { return "it has a component longer than 255 bytes" }
    }
    return nil
  }
}

extension DrivePath {
  /// Where a link at this path leads on a disk, which follows the links on the way; nil when that is out of the root.
  ///
  /// - Parameters:
  ///   - link: the text of the link.
  ///   - links: the text of the link at another path; nil when there is none.
  package func destination(of link: String, links: (DrivePath) throws -> String?) rethrows -> DrivePath? {
    let slash = UInt8(ascii: "/")
    var (place, ahead, next) = (folder, [ArraySlice<UInt8>](), Optional(link))
    // Linux gives up after 40 links, so a longer way leads nowhere.
    var linkCount = 0
    while true {
      if let text = next.take() {
        guard text.utf8.first != slash else { return nil }
        ahead += Array(text.utf8).split(separator: slash).reversed()
        linkCount += 1
      }
      guard let part = ahead.popLast() else { return place }
      if part.elementsEqual("..".utf8) {
        guard place != .root else { return nil }
        place = place.folder
      } else if !part.elementsEqual(".".utf8) {
        next = try linkCount > 64 ? nil : links(place.appending(part))
        if next == nil { place = place.appending(part) }
      }
    }
  }
}
