import Autobase
import Registry

/// Tells what the atomic batches of an order do to a database. It must get all of them, in their order.
protocol OrderEffects: AnyObject {
  /// The database after at least the batches so far.
  var view: DatabaseView { get }
  func next(_ batch: [OrderPlace]) -> BatchEffect
}

enum BatchEffect {
  case unknown(because: String)
  /// Its writer was no member.
  case skipped
  /// - Parameter doubt: why the records in these blocks of the view need not be those of the nodes.
  case applied(blocks: Range<UInt64>, doubt: String?)
}
