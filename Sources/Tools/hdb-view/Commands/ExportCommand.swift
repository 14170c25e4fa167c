import ArgumentParser
import Glibc
import ToolKit

struct ExportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "export", abstract: "Write all collections to a new SQLite file, as the tables that sql sees.")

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
    let file = try AtomicFile(path, replacing: false)
    let connection = try SQLConnection(path: file.temporaryPath ?? path, name: path)
    for table in SQLTable.all(in: reading.specification) {
      try table.create(in: connection)
      try table.fill(in: connection, from: TwoEndedScan(opened: opened, reading: reading), OutputOptions.parse([]))
    }
    guard access(path, F_OK) != 0 else { throw ToolError(.refused, "another program has created \(path) meanwhile") }
    try file.commit()
    opened.end()
  }
}
