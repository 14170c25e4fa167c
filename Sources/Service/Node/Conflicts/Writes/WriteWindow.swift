/// The steps that have written each record, from some place of an order on. It holds only hashes and places, since a site
/// may have been away for millions of writes.
struct WriteWindow {
  struct Link {
    let place: UInt64
    /// The index of the link before it for the same record, or -1.
    fileprivate let previous: Int
  }

  let start: UInt64
  /// The place after the last part that is not stored. Earlier writes are left out: one in that part may have replaced them.
  private(set) var wholeFrom: UInt64
  /// The place at which to give the window up. It has doubled by then, so making it anew keeps the work linear.
  let expiry: UInt64
  private var reached: OrderState?
  private var links: [Link] = []
  private var newest: [Int: Int] = [:]

  init(from start: UInt64, to end: UInt64) {
    (self.start, wholeFrom, expiry) = (start, start, end + (end - start) + 256)
  }

  /// Adds the steps up to a state.
  mutating func extend(to end: OrderState, _ cache: StepCache) throws {
    while (reached?.place ?? start) < end.place {
      let next = try ifStored {
        guard let step = try cache.order.step(after: reached ?? cache.order.state(atMost: start)) else { return end }
        if step.hasValues { add(try cache.writes(of: step)) }
        return step.after
      }
      let state = try next ?? cache.order.firstState(after: reached?.place ?? start) ?? end
      if next == nil { (links, newest, wholeFrom) = ([], [:], state.place) }
      reached = state
    }
  }

  /// Adds the step that follows the window.
  mutating func add(_ writes: StepWrites) {
    for record in writes.records {
      let previous = newest.updateValue(links.count, forKey: record.target.hashValue)
      links.append(Link(place: writes.step.before.place, previous: previous ?? -1))
    }
    reached = writes.step.after
  }

  func last(writing target: [UInt8]) -> Link? { newest[target.hashValue].map { links[$0] } }
  func link(before link: Link) -> Link? { link.previous < 0 ? nil : links[link.previous] }
}
