import ArgumentParser

/// A position in a log on the command line: `LOG:LENGTH`. LOG is a key, the beginning of a key, or a name. The length
/// counts from 1; 0 is the position before the first block.
struct PositionArgument: ExpressibleByArgument, Hashable {
  let log: String
  let length: UInt64

  init?(argument: String) {
    // Search from the end, since a key may be a URL with a colon.
    guard let colon = argument.lastIndex(of: ":"), colon > argument.startIndex else { return nil }
    let digits = argument[argument.index(after: colon)...]
    guard digits.allSatisfy({ $0.isASCII && $0.isNumber }), let length = UInt64(digits), length < 1 << 53 else {
      return nil
    }
    log = String(argument[..<colon])
    self.length = length
  }
}

/// A clock on the command line: `LOG:LENGTH[,LOG:LENGTH…]`. The empty text is the empty clock.
struct ClockArgument: ExpressibleByArgument, Hashable {
  let positions: [PositionArgument]

  init?(argument: String) {
    var positions: [PositionArgument] = []
    for part in argument.split(separator: ",", omittingEmptySubsequences: true) {
      guard let position = PositionArgument(argument: String(part)) else { return nil }
      positions.append(position)
    }
    self.positions = positions
  }
}
