import Hyperdrive
import ToolKit

/// What the links of a drive are on the disk. The drive's root is the target folder, and no link may lead out of it.
struct DriveLinks {
  private let target: FolderTarget
  /// The texts of the links that this run writes, and nil for its other files.
  private var planned: [DrivePath: String?] = [:]

  init(_ files: [DriveFile], in target: FolderTarget) {
    self.target = target
    guard files.contains(where: { $0.entry.link != nil }) else { return }
    for file in files { planned[file.path] = .some(file.entry.link.map { Self.relative($0, at: file.path) }) }
  }

  /// What a link of a folder is in a drive. An absolute path into the folder would lead nowhere at its readers.
  ///
  /// - Parameter folder: absolute, with links resolved.
  static func portable(_ link: String, at path: DrivePath, in folder: String) -> String {
    let (bytes, slash) = (Array(link.utf8), UInt8(ascii: "/"))
    guard bytes.first == slash, let last = bytes.lastIndex(of: slash),
      let parent = FullPath.resolve(bytes[...last].text),
      case let whole = Array(parent.utf8) + bytes[last...], (whole + [slash]).starts(with: (folder + "/").utf8)
    else { return link }
    return relative("/" + whole.dropFirst(folder.utf8.count).text, at: path)
  }

  private static func relative(_ link: String, at path: DrivePath) -> String {
    guard link.utf8.first == UInt8(ascii: "/") else { return link }
    let text =
      String(repeating: "../", count: max(0, path.parts.count - 1))
      + Array(link.utf8.drop { $0 == UInt8(ascii: "/") })[...].text
    return text.isEmpty ? "." : text
  }

  /// - Throws: a refusal for a link that leads out, by itself or through others of the drive or of the folder.
  func text(of link: String, at path: DrivePath) throws -> String {
    let text = Self.relative(link, at: path)
    guard !link.utf8.contains(0), link.utf8.count <= DrivePath.byteLimit else {
      throw ToolError(
        .refused, "cannot create the link \(path): the path that it points to is too long or contains a NUL byte")
    }
    let place = try path.destination(of: text) { try planned[$0] ?? target.root?.link($0.relative) }
    guard let place else {
      throw ToolError(
        .refused, "refusing to create the link \(path): it points outside the drive, to \(link)",
        hint: "create the link yourself if you trust its target")
    }
    // After a name, `..` would lead somewhere else as soon as a later run makes that name a link.
    guard PathPattern.names(text).drop(while: { $0 == ".." || $0 == "." }).contains("..") else { return text }
    let (from, to) = (path.folder.parts, place.parts)
    let shared = zip(from, to).prefix { $0 == $1 }.count
    let names = from[shared...].map { _ in ".." } + to[shared...].map(\.text)
    return names.isEmpty ? "." : names.joined(separator: "/")
  }
}
