import ArgumentParser
import Backups
import HypercoreArchive
import JSON
import ToolKit

struct SnapshotsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "snapshots", abstract: "List, check or prune the snapshots of a backup repository.",
    subcommands: [List.self, Check.self, Thin.self], defaultSubcommand: List.self)

  struct Target: ParsableArguments {
    @OptionGroup var options: OutputOptions

    @Argument(help: "The repository: the folder that was given to `backup --repository`.", completion: .directory)
    var repository: String

    func show(_ snapshots: [StoredSnapshot]) throws {
      let output = Output.standard()
      var table = Table(layout: [
        .init("SNAPSHOT"), .init("CREATED"), .init("DATABASE", dropRank: 2), .init("NODE", isCut: true, dropRank: 4),
        .init("RECORDS", .right, dropRank: 5), .init("SIZE", .right, dropRank: 3), .init("FILES", .right, dropRank: 1),
        .init("STATE"),
      ])
      for snapshot in snapshots {
        if options.json { try output.line(.object(snapshot.json(options))) }
        let manifest = snapshot.manifest
        let remarks =
          (manifest?.hasSecrets == true ? ", with secrets" : "") + (snapshot.isStale ? ", may be stale" : "")
        let tone: Tone? = snapshot.flaw != nil ? .problem : snapshot.isStale ? .warning : nil
        let recordCount = manifest?.snapshot?.recordCount.map { "\($0)" }
        table.add(cells: [
          "\(snapshot.number)", .time(snapshot.createdText ?? "-"), .init(snapshot.databaseText ?? "-"),
          .init(snapshot.nodeText ?? "-"), .init(recordCount ?? "-"),
          .init(manifest.map { sizeText($0.storeSize) } ?? "-"),
          "\(snapshot.files.count)", .init((snapshot.flaw ?? "complete") + remarks, tone: tone),
        ])
      }
      guard !snapshots.isEmpty else { throw ToolError(.negative, "\(repository) has no snapshots") }
      if !options.json { try table.write(to: output) }
      try output.flush()
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "List the snapshots, oldest first.")

    @OptionGroup var target: Target

    func run() throws { try target.show(Repository(target.repository, .list, MessageReporter()).snapshots()) }
  }

  struct Check: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Read all snapshots and files, and compare their hashes.")

    @OptionGroup var target: Target

    func run() throws {
      let repository = try Repository(target.repository, .read, MessageReporter())
      var progress = Progress("checked", unit: .bytes)
      let check = try RepositoryCheck(repository) { progress.advance(by: UInt64($0)) }
      let (all, count) = (check.snapshots, check.snapshots.count(where: \.isDamaged))
      let finding = count == 0 ? nil : "found damage in \(count) of \(counted(all.count, "snapshot"))"
      repository.noteDamage(finding.map { "`registry-admin snapshots check` " + $0 })
      for file in check.lostFiles { Messages.warning(repository.loss(of: file)) }
      try target.show(all)
      if let finding {
        throw ToolError(
          .integrity, finding,
          hints: check.lostFiles.isEmpty
            ? [] : ["the next backup replaces the damaged files, if the cluster still has them"])
      }
      guard all.contains(where: { $0.flaw == nil }) else {
        throw ToolError(.integrity, "\(repository.path) has no complete snapshot")
      }
    }
  }

  struct Thin: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Delete old snapshots, and the files that only they need.")

    @OptionGroup var target: Target

    @Option(
      name: .customLong("keep-within"),
      help: ArgumentHelp(
        "Keep the snapshots that are at most this old; the newest complete snapshot is always kept.", valueName: "age"),
      transform: DurationArgument.age)
    var age: DurationArgument

    @Flag(name: .customLong("dry-run"), help: "Only say what would be deleted.")
    var isDryRun = false

    func run() throws {
      let thinning = try Thinning(
        Repository(target.repository, isDryRun ? .read : .write, MessageReporter()), age: UInt64(age.milliseconds),
        isDryRun: isDryRun, MessageReporter())
      let text = (isDryRun ? "would delete " : "deleted ") + thinning.text
      let output = Output.standard()
      if target.options.json { try output.line(thinning.json) } else { try output.line(text) }
      try output.flush()
      try thinning.requireSuccess()
    }
  }
}
