extension Table {
  /// A column, and what the brief form may do with it in a table that is too wide.
  package struct Column: Sendable {
    let title: String
    let alignment: Alignment
    /// Whether long cells may lose their ends. Numbers, paths, commands and the answers of queries must not.
    let isCut: Bool
    /// The place of the column in the order in which columns are left out, lowest first; nil if the column must stay.
    let dropRank: Int?

    package init(_ title: String, _ alignment: Alignment = .left, isCut: Bool = false, dropRank: Int? = nil) {
      self.title = title
      self.alignment = alignment
      self.isCut = isCut
      self.dropRank = dropRank
    }
  }

  /// The text of a cell in the full and in the brief form. Line breaks are escaped.
  package struct Cell: ExpressibleByStringInterpolation, Sendable {
    let text: String
    let brief: String?
    let tone: Tone?

    package init(_ text: String, brief: String? = nil, tone: Tone? = nil) {
      self.text = SafeText.line(text)
      self.brief = brief.map(SafeText.line)
      self.tone = tone
    }

    package init(stringLiteral text: String) { self.init(text) }

    /// A key, of which the brief form shows the first characters.
    package static func key(_ key: String) -> Cell { Cell(key, brief: BriefText.shortKey(key)) }

    /// A time such as `2027-01-05T06:22:03Z`, of which the brief form leaves out the seconds.
    package static func time(_ time: String) -> Cell {
      let minuteLength = "2027-01-05T06:22".count
      let isTime = time.hasSuffix("Z") && time.dropFirst(minuteLength).first == ":"
      return Cell(time, brief: isTime ? time.prefix(minuteLength) + "Z" : nil)
    }

    /// The text as an output shows it. Escaped characters take more room, so cells are escaped before they are measured.
    func shown(by output: Output) -> String {
      if output.isBrief { return SafeText.terminal(brief ?? text) }
      return output.isTerminal ? SafeText.terminal(text) : text
    }
  }
}
