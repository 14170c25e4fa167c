public import Transport

extension TransportSettings {
  /// The usual settings, but without waiting longer for a connection than the user wants to wait.
  public init(patienceMilliseconds time: UInt64) {
    self.init()
    connectTimeoutMilliseconds = min(connectTimeoutMilliseconds, time)
    handshakeTimeoutMilliseconds = min(handshakeTimeoutMilliseconds, time)
    punchMilliseconds = time
  }
}
