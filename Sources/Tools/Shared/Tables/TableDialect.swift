package import ArgumentParser
package import ToolKit

/// What a table cannot show by itself, so that the user says it for each file.
package struct TableDialect: Sendable {
  package struct Options: ParsableArguments {
    @OptionGroup package var encoding: InputEncoding.Options

    @Flag(name: .customLong("short-rows"), help: "Accept rows that have fewer cells than the header.")
    package var hasShortRows = false

    package init() {}
  }

  package private(set) var encoding = InputEncoding.utf8
  var hasShortRows = false
  /// Whether an apostrophe before a formula is part of its cell.
  var hasExactCells = false
  /// Whether a doubt about a row is only a remark.
  package var isForced = false

  package init() {}

  package init(_ options: Options, hasExactCells: Bool = false) {
    (encoding, hasShortRows, self.hasExactCells) = (options.encoding.chosen, options.hasShortRows, hasExactCells)
  }
}
