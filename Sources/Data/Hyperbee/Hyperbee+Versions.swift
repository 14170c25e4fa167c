import Hypercore

extension Hyperbee {
  /// A read-only view of the current version. Later appends and truncations do not affect it.
  public func snapshot() throws -> Hyperbee {
    let stored = try log.snapshot()
    return Hyperbee(
      stored, options: options, prefix: prefix, fixedVersion: fixedVersion ?? max(1, stored.length), cache: cache,
      live: live,
      isMain: false)
  }

  /// A read-only view of version `version`, which must be a length at which an append ended; 0 means 1.
  ///
  /// A version beyond the end of the log reads the log itself: until the log is long enough, reads throw
  /// `LogError.blockNotAvailable`.
  public func checkout(_ version: UInt64) throws -> Hyperbee {
    guard version <= log.length else { return at(version) }
    return Hyperbee(
      try log.snapshot(), options: options, prefix: prefix, fixedVersion: max(1, version), cache: cache, live: live,
      isMain: false)
  }

  /// A read-only view of version `version` that reads the log itself, not a snapshot of it. Cheaper than
  /// ``checkout(_:)``, but valid only until the log is truncated.
  public func at(_ version: UInt64) -> Hyperbee {
    Hyperbee(
      log, options: options, prefix: prefix, fixedVersion: max(1, version), cache: cache, live: live, isMain: false)
  }

  /// A separate key space in this bee: every key begins with this instance's prefix, `name` and `separator`.
  public func sub(_ name: [UInt8], separator: [UInt8] = [0]) -> Hyperbee {
    Hyperbee(
      log, options: options, prefix: prefix + name + separator, fixedVersion: fixedVersion, cache: cache,
      live: live, isMain: false)
  }

  /// A separate key space in this bee, with the UTF-8 bytes of a text as its name.
  public func sub(_ name: String, separator: [UInt8] = [0]) -> Hyperbee {
    sub(Array(name.utf8), separator: separator)
  }
}
