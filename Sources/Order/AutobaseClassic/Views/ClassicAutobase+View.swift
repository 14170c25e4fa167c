extension ClassicAutobase {
  /// Makes the ``view``. No entries are applied before its first update.
  ///
  /// - Parameters:
  ///   - apply: makes the blocks of the view; by default these are the values of the inputs.
  ///   - unwrap: whether the view, when it is read as a log, returns values instead of whole entries.
  /// - Throws: ``ClassicError/alreadyStarted`` when the view exists already.
  public func start(apply: ApplyFunction? = nil, unwrap: Bool = false) throws {
    guard !started else { throw ClassicError.alreadyStarted }
    makeView(apply: apply, unwrap: unwrap)
  }

  func makeView(apply: ApplyFunction?, unwrap: Bool) {
    let core = ViewCore(
      base: self, format: options.newFormat, unwraps: unwrap,
      apply: apply ?? { batch, context in try context.view.append(batch.compactMap(\.node.value)) })
    view = LinearizedView(core, unwraps: unwrap)
  }
}
