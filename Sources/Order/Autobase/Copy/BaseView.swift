package import ByteCoding
import Hyperbee
package import Hypercore

/// A view in the signed state of a base whose application is not known.
package struct BaseView: Sendable {
  /// It is not clear which view is meant.
  package struct Unclear: Error {
    package let views: [BaseView]
    /// The name that none of them has.
    package let wanted: String?
    package let isEncrypted: Bool
  }

  package let checkout: Checkout
  /// Nil if it was not needed, or not found. A base keeps only a hash of it.
  package let name: String?
}

extension ViewIdentity {
  private static let commonNames = [
    "db-view", "view", "db", "database", "bee", "hyperbee", "hyperdb", "autobee", "main", "data", "index", "kv",
    "store", "state", "log", "blobs", "drive",
  ]

  /// The name of a view, if it is `likely` or a common one. The namespace of its signers proves it.
  package func name(of view: Manifest, entropy: Fixed32? = nil, likely: String? = nil) -> String? {
    ([likely].compactMap(\.self) + Self.commonNames).first {
      namespace($0, entropy: entropy ?? CoreNamespace.signer) == view.signers.first?.namespace
    }
  }
}

extension SignedState {
  /// The view with this name. Without a name: the only view, or else the only one that is known to hold a B-tree.
  ///
  /// - Parameter open: returns a view as it is stored.
  /// - Returns: nil while all views are empty.
  /// - Throws: ``BaseView/Unclear``.
  package func view(
    named wanted: String?, in base: Fixed32, open: (Fixed32) throws -> (manifest: Manifest?, log: any ReadableLog)
  ) throws -> BaseView? {
    guard let first = info.views.first else { return nil }
    if info.views.count == 1, wanted == nil, encryption == nil { return BaseView(checkout: first, name: nil) }
    var (views, fitting) = ([BaseView](), [BaseView]())
    for checkout in info.views {
      let (manifest, log) = try open(checkout.key)
      let name = manifest.flatMap { identity(of: base).name(of: $0, entropy: info.entropy, likely: wanted) }
      let view = BaseView(checkout: checkout, name: name)
      views.append(view)
      if let wanted {
        if name?.isExactly(wanted) == true { return view }
      } else if encryption == nil || name != nil {
        let plain = DecryptedLog(log, manifest.flatMap { cipher(of: view, $0) })
        if try info.views.count == 1 || Hyperbee.holdsTree(plain, avoidsHeader: true) { fitting.append(view) }
      }
    }
    guard fitting.count == 1 else {
      throw BaseView.Unclear(views: views, wanted: wanted, isEncrypted: encryption != nil)
    }
    return fitting[0]
  }

  /// The encryption of a view's blocks; nil if the base is not encrypted.
  package func cipher(of view: BaseView, _ manifest: Manifest) -> (any BlockEncryption)? {
    view.name.flatMap { encryption?.view($0, manifest) }
  }
}
