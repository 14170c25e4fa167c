import ArgumentParser

extension DurationArgument {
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

  /// The warning for an option that takes an age, and that accepts the words which ``age(_:)`` refuses.
  ///
  /// - Returns: nil if the word can mean only one thing.
  package func doubt(asAgeOf option: String) -> String? {
    guard let argument, milliseconds > 0 else { return nil }
    if argument.last == "m" {
      return "\(option) \(argument) means minutes, not months: write \(argument)in if you mean "
        + "minutes, or \(milliseconds * 30 / 60_000)d if you mean months"
    }
    guard argument.last?.isLetter == false else { return nil }
    return "\(option) \(argument) has no unit, so it means seconds: write \(argument)s, or \(argument)d for days"
  }
}
