import Basics

extension CardExchange.Settings {
  /// The default settings, with their durations scaled by `TimeScale`.
  package static var scaled: Self {
    var settings = Self()
    for time in [\Self.renewalMilliseconds, \.silenceMilliseconds, \.lossMilliseconds, \.voteMilliseconds] {
      settings[keyPath: time] = TimeScale.scaled(settings[keyPath: time])
    }
    return settings
  }
}
