import ArgumentParser

extension DurationArgument {
  /// The same for an option whose 0 nobody takes for "unlimited".
  @Sendable package static func ageOrZero(_ text: String) throws -> DurationArgument {
    try age(text == "0" ? "0s" : text)
  }

  /// Parses an age after which something is deleted or ends. Whoever writes 30 or 6m may mean days or months.
  @Sendable package static func age(_ text: String) throws -> DurationArgument {
    let units = "the units are d, h, min, s and ms"
    guard text.last?.isLetter == true, let age = DurationArgument(argument: text) else {
      throw ValidationError("give a number and a unit, such as 30d, up to 100 years; \(units)")
    }
    guard text.last == "m" else { return age }
    throw ValidationError(
      "the unit m is ambiguous: write \(age.milliseconds * 30 / 60_000)d if you "
        + "mean months, or \(text)in if you mean minutes; \(units)")
  }
}
