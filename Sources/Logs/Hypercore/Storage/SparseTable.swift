/// Maps numbers to values. An array holds the values whose numbers lie close together, and a dictionary the few that
/// are far away.
///
/// The array begins at the first number that was stored, and grows only while about half of it is used. So it never
/// needs much more memory than twice the largest number of values stored at once.
struct SparseTable<Value> {
  private var base: UInt64 = 0
  private var near: ContiguousArray<Value?> = []
  private var far: [UInt64: Value] = [:]
  private(set) var count = 0

  subscript(index: UInt64) -> Value? {
    get {
      let place = index &- base
      return place < UInt64(near.count) ? near[Int(place)] : far.isEmpty ? nil : far[index]
    }
    set {
      if count == 0 {
        far = [:]
        near.removeAll(keepingCapacity: true)
        base = index
      }
      let place = index &- base
      if place < UInt64(near.count) {
        count += (newValue == nil ? 0 : 1) - (near[Int(place)] == nil ? 0 : 1)
        near[Int(place)] = newValue
        if newValue == nil { trim() }
      } else if let newValue {
        if index >= base, place <= UInt64(2 * count + Self.room) {
          extend(to: Int(place))
          near.append(newValue)
          count += 1
        } else if far.updateValue(newValue, forKey: index) == nil {
          count += 1
        }
      } else if far.removeValue(forKey: index) != nil {
        count -= 1
      }
    }
  }

  /// Number of places that the array may have beyond twice the number of values.
  private static var room: Int { 64 }

  /// Extends the array to `place` elements, and moves the values for these places from the dictionary.
  private mutating func extend(to place: Int) {
    let start = near.count
    for _ in start..<place { near.append(nil) }
    guard !far.isEmpty else { return }
    for new in start..<place { near[new] = far.removeValue(forKey: base &+ UInt64(new)) }
    // If the dictionary holds a value for the next place, the value about to be stored replaces it.
    if far.removeValue(forKey: base &+ UInt64(place)) != nil { count -= 1 }
  }

  private mutating func trim() {
    while let last = near.last, last == nil { near.removeLast() }
  }

  /// The numbers in a range that have a value, in order.
  func indexes(in range: Range<UInt64>) -> [UInt64] {
    var found: [UInt64] = []
    for index in range.clamped(to: base..<end) where near[Int(index - base)] != nil { found.append(index) }
    guard !far.isEmpty else { return found }
    // Walks the range or the dictionary, whichever is shorter.
    found +=
      range.upperBound - range.lowerBound < UInt64(far.count)
      ? range.filter { far[$0] != nil } : far.keys.filter { range.contains($0) }
    return found.sorted()
  }

  /// One more than the largest number with a value. 0 when the table is empty.
  var upperBound: UInt64 {
    let nearest = near.isEmpty ? 0 : end
    guard let farthest = far.keys.max() else { return nearest }
    return max(nearest, farthest == .max ? .max : farthest + 1)
  }

  private var end: UInt64 {
    let (end, isOverflow) = base.addingReportingOverflow(UInt64(near.count))
    return isOverflow ? .max : end
  }
}
