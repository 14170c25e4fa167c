import Hyperdrive
import Models
import ToolKit

/// Files of a version that its readers will have trouble with.
struct Suspects {
  private static let pointerStart = Array("version https://git-lfs.github.com/spec/".utf8)

  private var (pointers, large) = ([DrivePath](), [DrivePath]())

  /// - Parameter drive: has the files of the version.
  init(in drive: Drive) throws {
    for file in try drive.files().collect() {
      if try file.content?.byteCount() ?? 0 > FileSize.hubDownload { large.append(file.path) }
      // Git's pointers have three short lines.
      guard let content = try file.content, try (100...1_024).contains(content.byteCount()) else { continue }
      if (try? content.bytes())?.starts(with: Self.pointerStart) == true { pointers.append(file.path) }
    }
  }

  func warn() {
    if !large.isEmpty {
      Messages.warning("Hugging Face's Python client cannot download files above 50 GB: \(large.listed())")
      Messages.hint("save the weights in shards, or let readers use \(here: "hc-drive get") or curl")
    }
    if !pointers.isEmpty {
      Messages.warning("these files are git-lfs pointers, not the real contents: \(pointers.listed())")
      Messages.hint("run `git lfs pull` in the folder, and publish again")
    }
  }
}
