package import ArgumentParser

/// What a table cannot show by itself, so that the user says it for each file.
package struct TableDialect: Sendable {
  package struct Options: ParsableArguments {
    @Option(help: ArgumentHelp("The character encoding of the table.", valueName: "name"))
    package var encoding: TableEncoding?

    @Flag(name: .customLong("short-rows"), help: "Accept rows that have fewer cells than the header.")
    package var hasShortRows = false

    package init() {}
  }

  var encoding = TableEncoding.unicode
  var hasShortRows = false
  /// Whether an apostrophe before a formula is part of its cell.
  var hasExactCells = false

  package init() {}

  package init(_ options: Options, hasExactCells: Bool = false) {
    (encoding, hasShortRows, self.hasExactCells) = (options.encoding ?? .unicode, options.hasShortRows, hasExactCells)
  }
}
