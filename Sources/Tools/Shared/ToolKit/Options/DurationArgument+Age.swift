import ArgumentParser

extension DurationArgument {
  /// Parses an age after which something is deleted or ends. Whoever writes 30 or 6m may mean days or months.
  @Sendable package static func age(_ text: String) throws -> DurationArgument {
    let units = "the units are d, h, min, s and ms"
    guard text.last?.isLetter == true, let age = DurationArgument(argument: text) else {
      throw ValidationError("give a number and a unit, such as 30d, up to 100 years; \(units)")
    }
    guard text.last == "m" else { return age }
    throw ValidationError("m could be months: write \(age.milliseconds * 30 / 60_000)d or \(text)in; \(units)")
  }
}
