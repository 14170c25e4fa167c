import ToolKit
package import Transport

extension Backoff {
  /// The usual pauses, under the tools' ``TimeScale``.
  package static var scaled: Self {
    let usual = Self()
    return Self(
      firstMilliseconds: TimeScale.scaled(usual.firstMilliseconds),
      limitMilliseconds: TimeScale.scaled(usual.limitMilliseconds))
  }
}
