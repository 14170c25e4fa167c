import Autobase
import ByteCoding
import Registry

/// The stored ``Confirmations``.
extension RegistryNode {
  private static let confirmationsKey = "hypertools/confirmations"

  /// What this node or other members confirm about members that send no heartbeats.
  public func confirmations() throws -> Confirmations {
    try base.local?.userData(Self.confirmationsKey).flatMap { try? Confirmations(decoding: $0) } ?? Confirmations()
  }

  /// Stores that members know operations. The running node tells the other members.
  public func confirm(_ news: Confirmations) throws {
    let known = try confirmations()
    var all = known
    all.merge(news)
    if all != known { try base.local?.setUserData(Self.confirmationsKey, all.encoded()) }
  }
}
