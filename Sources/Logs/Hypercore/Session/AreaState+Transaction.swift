extension AreaState {
  /// Writes the record of the area. Must be called once per transaction, right before the commit.
  func store() throws {
    if isDead { return }
    if isHeadStale {
      _ = try signature()
      area.head.fork = tree.fork
      area.head.length = tree.length
      area.head.byteLength = tree.byteLength
      area.head.rootHash = tree.hash
      area.head.timestamp = context.clock()
      isHeadStale = false
    }
    try storage.updateArea(area)
  }

  func didCommit() {
    isTouched = false
    let truncation = pendingTruncation
    let appended = hasPendingAppend
    pendingTruncation = nil
    hasPendingAppend = false
    let clears = pendingClears
    pendingClears = []
    let fill = pendingFill.take()
    context.owningAtom?.note(id, truncation: truncation, appended: appended)
    guard !listeners.isEmpty else { return }
    listeners.removeAll { $0.value == nil }
    for listener in listeners.compactMap(\.value) {
      for range in clears { listener.onClear?(range) }
      if let fill { listener.onFill?(fill) }
      if let truncation { listener.onEvent?(.truncate(length: truncation.length, fork: truncation.fork)) }
      if appended { listener.onEvent?(.append) }
    }
  }

  /// Must be called before an atom truncates this state.
  func willTruncateOutside(to length: UInt64) throws {
    for box in snapshots { try box.value?.truncate(to: length) }
  }

  /// Must be called after an atom changed this state in the open transaction.
  func reload(truncation: (length: UInt64, fork: UInt64)?, appended: Bool) throws {
    guard let stored = try storage.area(id) else {
      isDead = true
      return
    }
    context.touch(self)
    recent.removeAll()
    area = stored
    tree = try loadTree()
    pendingSigner = nil
    isHeadStale = false
    noteFilled(0..<length)
    pendingTruncation = truncation
    hasPendingAppend = appended
  }

  func didRollBack() {
    isTouched = false
    recent.removeAll()
    (knownCut, keptRun) = (nil, 0..<0)
    isHeadStale = false
    pendingSigner = nil
    pendingTruncation = nil
    hasPendingAppend = false
    pendingClears = []
    pendingFill = nil
  }
}
