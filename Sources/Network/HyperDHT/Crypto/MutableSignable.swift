public import ByteCoding
public import HypercoreCrypto

extension MutableValue {
  /// Signs a value with its version.
  public init(seq: UInt64, value: [UInt8], keyPair: KeyPair) {
    self.init(seq: seq, value: value, signature: keyPair.sign(Self.signable(seq: seq, value: value)))
  }

  /// Whether the owner of a key signed this value.
  public func isSigned(by publicKey: Fixed32) -> Bool {
    verifySignature(signature, of: Self.signable(seq: seq, value: value), publicKey: publicKey)
  }

  /// `namespace ‖ H( uint seq ‖ buffer value )` (docs/reference/formats/hyperdht.md §3.1).
  static func signable(seq: UInt64, value: [UInt8]) -> [UInt8] {
    var size = Size()
    size.uint(seq)
    size.buffer(value)
    let content = Writer.bytes(count: size.count) { writer in
      writer.uint(seq)
      writer.buffer(value)
    }
    return PeerNamespace.mutablePut.bytes + Blake2b.hash(content).bytes
  }
}
