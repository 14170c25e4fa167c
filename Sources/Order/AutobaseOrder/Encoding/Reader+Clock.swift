public import ByteCoding

@_exported public import struct HypercoreCrypto.Checkout

extension Reader {
  /// Reads a clock: an array of checkouts, in the order written.
  public mutating func clock() throws(DecodingError) -> [Checkout] { try array(minimumSize: Checkout.minimumSize) }
}
