import ArgumentParser
import Glibc
import HypercoreArchive
import ToolKit

struct ExportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "export", abstract: "Write all collections as tables into a new SQLite file.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions

  @Option(
    name: .customLong("sqlite"), help: ArgumentHelp("The file to create; it must not exist.", valueName: "file"),
    completion: .file())
  var path: String

  func validate() throws {
    if path == "-" || path.isEmpty { throw ValidationError("--sqlite needs the name of a file") }
  }

  func run() throws {
    let opened = try OpenView(location, view, peers.fetching, version)
    let reading = try opened.reading(at: version.at)
    var file = try AtomicFile(path, replacing: false)
    let export = try SQLExport(in: workFolder(hasStore: opened.remote == nil), for: path)
    for table in SQLTable.all(in: reading.specification) {
      try export.add(table, from: TwoEndedScan(opened: opened, reading: reading))
    }
    try export.copy(to: file.output)
    try file.finishWriting()
    guard access(path, F_OK) != 0 else {
      throw ToolError(
        .refused, "cannot save the export as \(path), because another process created that file in the meantime")
    }
    try file.commit()
    opened.end()
  }

  /// The folder that a backup would use for its temporary copy. The size of the store stands in for that of the export.
  private func workFolder(hasStore: Bool) throws -> String {
    let store = hasStore ? try location.resolve().path : nil
    let size = store.map(BackupWriter.copySize(ofStoreIn:)) ?? 0
    return WorkPlace(store: store, target: FilePlace.folder(of: path)).folder(for: size)
  }
}
