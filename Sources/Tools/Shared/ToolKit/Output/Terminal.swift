public enum Terminal {
  public static let inputIsTerminal = System.isTerminal(0)
  public static let outputIsTerminal = System.isTerminal(1)
  public static let errorIsTerminal = System.isTerminal(2)

  /// Whether stderr shows colours: as ``MessageOptions`` say, else on a terminal that is not dumb, without `NO_COLOR`.
  public static let errorHasColour = hasColour(isTerminal: errorIsTerminal)

  /// The width of stdout in characters: from the terminal, else the environment variable `COLUMNS`, else 100.
  public static var columns: Int {
    System.terminalColumns(1) ?? columnsOfEnvironment ?? 100
  }

  /// The width for the brief form. If a pipe leads to a pager, standard error still has the terminal.
  static func briefColumns(of descriptor: Int32) -> Int {
    System.terminalColumns(descriptor) ?? columnsOfEnvironment ?? System.terminalColumns(2) ?? 80
  }

  private static let columnsOfEnvironment = System.environment("COLUMNS").flatMap { Int($0) }.flatMap {
    $0 > 0 ? $0 : nil
  }

  static func hasColour(isTerminal: Bool) -> Bool {
    switch MessageOptions.ofProcess.colour {
    case .always: true
    case .never: false
    case .auto: isTerminal && System.environment("NO_COLOR") == nil && colourOrCursorIsKnown
    }
  }

  static let colourOrCursorIsKnown = System.environment("TERM").map { $0 != "dumb" } ?? false

  /// Whether the locale uses UTF-8, which we also assume when no locale is set.
  public static let isUTF8: Bool = {
    let names = ["LC_ALL", "LC_CTYPE", "LANG"].lazy.compactMap { System.environment($0) }
    guard let name = names.first(where: { !$0.isEmpty })?.lowercased() else { return true }
    return name.hasSuffix("utf-8") || name.hasSuffix("utf8") || name.contains("utf-8@") || name.contains("utf8@")
  }()

  /// Whether the bytes are safe to show: valid UTF-8 without control characters other than tab and line ends.
  public static func isText(_ bytes: [UInt8]) -> Bool {
    for byte in bytes where byte < 32 && !(9...10 ~= byte) && byte != 13 || byte == 127 { return false }
    return bytes.withUnsafeBufferPointer { buffer in
      guard let text = String(validating: buffer, as: UTF8.self) else { return false }
      return !text.unicodeScalars.contains { (0x80..<0xa0).contains($0.value) }
    }
  }
}
