import Basics
import Corestore
import ToolKit
import TransportToolKit

extension OptionList {
  /// These options with absolute paths and whole addresses, so that they mean the same in every working directory.
  package var absolute: Self {
    Self(
      options.map { option in
        var option = option
        if let value = option.value, !value.isEmpty { option.value = Self.absolute(value, option.setting.value.kind) }
        return option
      })
  }

  private static func absolute(_ value: String, _ kind: NodeSetting.Value.Kind) -> String {
    switch kind {
    case .flag, .text, .choice, .option: return value
    case .file: return value == "-" ? value : absolute(path: value)
    // A URL must still be refused as a backup folder.
    case .folder: return (try? BackupFolder.parse(value)) == nil ? value : absolute(path: value)
    case .address, .server:
      let start = value.hasPrefix("unix:") ? value.startIndex : value.firstIndex(of: "@").map(value.index(after:))
      guard let start else { return value.withHost }
      guard value[start...].hasPrefix("unix:") else { return value[..<start] + String(value[start...]).withHost }
      return value[..<start] + "unix:" + absolute(path: String(value[start...].dropFirst(5)))
    case .command: return inWorkingDirectory(value[...])
    case .method:
      guard let end = value.firstIndex(of: "=") else { return value }
      return value[...end] + inWorkingDirectory(value[end...].dropFirst())
    }
  }

  /// A shell command that keeps the present working directory, unless the command already names a directory in this way.
  private static func inWorkingDirectory(_ command: Substring) -> String {
    let isPlaced = ["cd /", "cd '/"].contains(where: command.hasPrefix) && command.firstRange(of: " || exit; ") != nil
    return (isPlaced ? "" : "cd \(SafeText.word(Folder.absolute("."))) || exit; ") + command
  }

  /// A path with `..` would need the working directory to stay.
  private static func absolute(path: String) -> String {
    let parts = Folder.absolute(path).split(separator: "/")
    guard let last = parts.lastIndex(of: ".."), let start = Folder.resolved("/" + parts[...last].joined(separator: "/"))
    else { return Folder.absolute(path) }
    return Folder.absolute(([start[...]] + parts[(last + 1)...]).joined(separator: "/"))
  }
}

extension OptionList.Option {
  var isPath: Bool { [.file, .folder].contains(setting.value.kind) }

  var hasRelativePath: Bool {
    guard let value else { return false }
    return isPath ? !value.hasPrefix("/") && value != "-" : value.hasPrefix("unix:") && !value.hasPrefix("unix:/")
  }

  /// Whether the value names an open file of one process, as a shell's `>(command)` does.
  var namesDescriptor: Bool { isPath && ["/dev/fd/", "/proc/self/fd/"].contains { value?.hasPrefix($0) == true } }
}
