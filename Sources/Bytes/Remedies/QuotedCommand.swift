/// A remedy in a message: a command, and the place to run it.
///
/// A command for this process's store gets the options of this command line that lead there, so that it works as
/// printed. The author of a message states the place, and no word of the message has any effect on it:
///
///     "\(here: "registry-admin status") lists the writers"
///
/// A command in plain backticks stays as it is. That is the form for a command that runs elsewhere, uses no store, or is
/// only mentioned, and for every text that arrives from another process.
///
/// A text that a node may also send to its callers must not name the node's folder, so it has plain backticks, too. The
/// tool that prints such a text takes the place from the kind of the problem, and calls ``aimingAll(in:at:)``.
package struct QuotedCommand: CustomStringConvertible, Sendable {
  package enum Place: Sendable {
    /// The store or the servers that this process works on.
    case here
    /// Another node or store, or a place that is not known.
    case elsewhere
  }

  private let command: String
  private let place: Place

  package init(_ command: String, at place: Place) {
    self.command = command
    self.place = place
  }

  /// The command in backticks, ready to copy into a shell.
  package var description: String {
    "`\(place == .here ? CommandTarget.ofProcess.aiming(command) : command)`"
  }

  /// Gives one place to all commands that a finished text quotes.
  package static func aimingAll(in text: String, at place: Place) -> String {
    let parts = text.split(separator: "`", omittingEmptySubsequences: false)
    let hasPairedBackticks = !parts.count.isMultiple(of: 2)
    guard hasPairedBackticks else { return text }
    return parts.enumerated().map { index, part in
      index.isMultiple(of: 2) ? String(part) : QuotedCommand(String(part), at: place).description
    }.joined()
  }
}

extension DefaultStringInterpolation {
  /// Quotes a command that works on the store or the servers of this process.
  package mutating func appendInterpolation(here command: String) {
    appendInterpolation(QuotedCommand(command, at: .here))
  }
}
