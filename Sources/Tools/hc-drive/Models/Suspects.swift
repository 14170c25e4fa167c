import HubProtocol
import Hyperdrive
import Models
import ToolKit

/// Files that publishers seldom mean to publish.
struct Suspects {
  private static let secretNames = [
    ".env", ".envrc", ".netrc", ".pypirc", ".git-credentials", "id_rsa", "id_ecdsa", "id_ed25519",
  ]
  private static let pointerStart = Array("version https://git-lfs.github.com/spec/".utf8)

  private var (secrets, pointers, large) = ([DrivePath](), [DrivePath](), [DrivePath]())
  private var ignored: [DrivePath] = []

  /// - Parameter drive: has the files of the version.
  init(in drive: Drive, _ exclusions: Exclusions) throws {
    let files = try drive.files().collect()
    var rules: [DrivePath: GitIgnore] = [:]
    for file in files where file.path.nameText == ".gitignore" {
      guard let content = try file.content, (try? GitIgnore.check(byteCount: content.byteCount())) != nil else {
        continue
      }
      rules[file.path.folder] = try? GitIgnore(content.bytes())
    }
    func isIgnored(_ path: DrivePath) -> Bool {
      sequence(first: path.folder) { $0 == .root ? nil : $0.folder }.contains { folder in
        rules[folder]?.ignores(path.parts.dropFirst(folder.parts.count).map(\.text).joined(separator: "/")) == true
      }
    }
    for file in files {
      let name = file.path.nameText
      let isExample = [".example", ".sample", ".template"].contains(where: name.hasSuffix)
      if Self.secretNames.contains(name) || name.hasPrefix(".env.") && !isExample, !exclusions.includes(file.path) {
        secrets.append(file.path)
      } else if !rules.isEmpty, isIgnored(file.path), !exclusions.includes(file.path) {
        ignored.append(file.path)
      }
      if try file.content?.byteCount() ?? 0 > FileSize.hubDownload { large.append(file.path) }
      // Git's pointers have three short lines.
      guard let content = try file.content, try (100...1_024).contains(content.byteCount()) else { continue }
      if (try? content.bytes())?.starts(with: Self.pointerStart) == true { pointers.append(file.path) }
    }
  }

  func warn() {
    func list(_ paths: [DrivePath]) -> String {
      paths.prefix(5).map { "\($0)" }.joined(separator: ", ") + (paths.count > 5 ? " and \(paths.count - 5) more" : "")
    }
    if let first = secrets.first {
      Messages.warning(
        "these files may contain secrets, and every reader of the model can download them: \(list(secrets))")
      Messages.hint(
        "to withdraw the files, publish again with --exclude \(SafeText.word(first.nameText)), "
          + "and remove this version with \(here: "hc-drive delete"); if you meant to publish them, "
          + "pass --include for each file to silence this warning"
      )
    }
    if !ignored.isEmpty {
      Messages.warning(
        "these files match a .gitignore, but are published anyway, and every "
          + "reader of the model can download them: \(list(ignored))")
      Messages.hint(
        "to withdraw the files, publish again with --exclude, and remove this version with "
          + "\(here: "hc-drive delete"); if you meant to publish them, pass --include for each file to silence "
          + "this warning")
    }
    if !large.isEmpty {
      Messages.warning("Hugging Face's Python client cannot download files above 50 GB: \(list(large))")
      Messages.hint("save the weights in shards, or let readers use \(here: "hc-drive get") or curl")
    }
    if !pointers.isEmpty {
      Messages.warning("these files are git-lfs pointers, not the real contents: \(list(pointers))")
      Messages.hint("run `git lfs pull` in the folder, and publish again")
    }
  }
}
