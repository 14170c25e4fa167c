import Basics

extension CardExchange.Settings {
  /// The usual times, under `TimeScale`.
  package static var scaled: Self {
    var settings = Self()
    for time in [\Self.renewalMilliseconds, \.silenceMilliseconds, \.lossMilliseconds, \.voteMilliseconds] {
      settings[keyPath: time] = TimeScale.scaled(settings[keyPath: time])
    }
    return settings
  }
}
