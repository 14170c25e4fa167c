import RegistryCalls
import TransportToolKit

extension Identity.Right {
  /// The permission that a method needs. A ping has no method.
  init(toCall method: String) {
    if RegistryMethod.named(method)?.need == .admin {
      self = .admin
    } else {
      self = !method.isEmpty && RegistryMethod.writes(method) ? .write : .read
    }
  }
}
