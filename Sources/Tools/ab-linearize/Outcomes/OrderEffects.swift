import Autobase
import Conflicts
import Registry

/// Tells what the atomic batches of an order do to a database. It must get all of them, in their order.
protocol OrderEffects: AnyObject {
  /// The database after at least the batches so far.
  var view: DatabaseView { get }
  func next(_ batch: [OrderPlace]) -> BatchEffect
}

extension OrderEffects {
  /// The outcomes of the log entries of an atomic batch, as far as they hold writes.
  func outcomes(of batch: [OrderPlace], _ effect: BatchEffect, _ definition: Definition) -> [Checkout: WriteOutcome] {
    Dictionary(grouping: LoggedWrite.all(in: batch.map { ($0.node, $0.value) }, definition), by: \.node)
      .compactMapValues { writes in
        WriteOutcome(writes.map { $0.outcome(effect, in: view) })
      }
  }
}
