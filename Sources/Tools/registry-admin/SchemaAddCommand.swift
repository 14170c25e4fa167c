import ArgumentParser
import JSON
import Registry
import StoreToolKit
import Tables
import ToolKit

struct SchemaAddCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "add", abstract: "Add a collection from a CSV or other table, or a schema file, without loading rows.")

  @OptionGroup var options: SchemaJob.Options
  @OptionGroup var table: TableOptions

  var location: StoreLocation { options.location }
  var isDryRun: Bool { options.isDryRun }

  func perform() throws {
    let (job, survey) = (try SchemaJob(options), try table.survey(isForced: options.isForced))
    guard survey.undecided.isEmpty else {
      throw ToolError(
        .usage,
        "the values of \(survey.undecided.joined(separator: ", ")) are "
          + "ambiguous, and the type of a field cannot be changed later",
        hint: "choose how to read them with --spelling; --spelling COLUMN=text keeps the cells as they are")
    }
    var json = survey.firstRecord
    if survey.rowCount != 1 || json["namespace"]?.string == nil || json["types"]?.array ?? json["stages"]?.array == nil
    {
      json = try table.describe(survey)
    } else if let option = table.name == nil ? table.columns.firstGiven : "--name" {
      throw ToolError(
        .usage, "\(table.source) is a schema file, which already defines its names and types",
        hint: "leave out \(option): it applies only when a schema is inferred from a "
          + "table, as by `registry-admin schema infer FILE`")
    }
    let addition = try Description(json, name: table.source)
    try job.perform { try addition.added(to: DescriptionFile.editable($0)) }
  }
}
