package import ByteCoding

/// The log that has the key of a base holds no messages, at least not with the encryption key that was tried.
package struct UnreadableBase: Error {
  package let key: Fixed32
  package let isDecrypted: Bool

  package init(key: Fixed32, isDecrypted: Bool) { (self.key, self.isDecrypted) = (key, isDecrypted) }
}
