/// The files of `examples/javascript`, for an installed tool, which has no checkout. `Package.swift` embeds them.
package enum JavaScriptFiles {
  /// A path below that folder, and the content.
  package typealias File = (path: String, bytes: [UInt8])

  /// Applies the operations of any database.
  package static let handler: [File] = [
    ("database/changes.js", PackageResources.changes_js),
    ("database/code.js", PackageResources.code_js),
    ("database/definition.js", PackageResources.definition_js),
    ("database/fields.js", PackageResources.fields_js),
    ("database/index.js", PackageResources.index_js),
    ("database/limits.js", PackageResources.limits_js),
    ("database/links.js", PackageResources.links_js),
    ("database/lookup.js", PackageResources.lookup_js),
    ("database/merges.js", PackageResources.merges_js),
    ("database/models.js", PackageResources.models_js),
    ("database/operations.js", PackageResources.operations_js),
    ("database/patches.js", PackageResources.patches_js),
    ("database/rule.js", PackageResources.rule_js),
    ("database/seen.js", PackageResources.seen_js),
    ("database/view.js", PackageResources.view_js),
  ]
  /// Puts the handler into a node of the workshop.
  package static let workshop: File = ("handlers.js", PackageResources.handlers_js)
  /// Programs to begin with.
  package static let programs: [File] = [
    ("generate.js", PackageResources.generate_js), ("member.js", PackageResources.member_js),
    ("reader.js", PackageResources.reader_js),
  ]
}
