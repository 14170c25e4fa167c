package import ArgumentParser

/// `--hyperschema`: the release that wrote a folder's `schema.json`, which the file does not name.
package struct HyperschemaOption: ParsableArguments {
  /// The minor version.
  @Option(
    name: .customLong("hyperschema"),
    help: ArgumentHelp("The release of hyperschema that wrote schema.json, such as 1.26.", valueName: "release"),
    transform: HyperschemaOption.minor(of:))
  package var release: Int?

  package init() {}

  /// - Parameters:
  ///   - folder: the folder of the file, if the user gave one.
  ///   - option: the option that gives it.
  package func validate(folder: String?, option: String) throws {
    if release != nil, folder == nil { throw ValidationError("--hyperschema needs \(option)") }
  }

  @Sendable private static func minor(of text: String) throws -> Int {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false).map { UInt16($0) }
    guard (2...3).contains(parts.count), !parts.contains(nil), parts[0] == 1, let minor = parts[1] else {
      throw ValidationError("give a release of hyperschema 1, such as 1.22 or 1.26.2")
    }
    return Int(minor)
  }
}
