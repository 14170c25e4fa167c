/// The end of an apply call: the prefix of the order that had been applied, and the length of the view.
///
/// Equal prefix clocks mean equal histories: two causal streams that reach the same prefix clock continue alike. So the
/// blocks before a mark are the same in every view with the same inputs.
struct ViewMark {
  let clock: CausalClock
  /// The number of entries that the clock covers. It grows from mark to mark.
  let operations: UInt64
  let length: UInt64
}
