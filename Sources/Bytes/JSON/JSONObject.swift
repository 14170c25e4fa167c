import ByteCoding

/// The members of a JSON object, in the order in which they were first set. Names are equal only when their bytes are.
public struct JSONObject: Sendable {
  private var members: [(key: String, value: JSON)] = []
  private var content = Content.few

  private enum Content: Sendable {
    /// No index: comparing a few names is faster than hashing one.
    case few
    /// The position of each name.
    case many([ExactText: Int])
    /// A number instead of members; see ``JSON/init(parsingExactly:)``.
    case number(NumberText)
  }

  private final class NumberText: Sendable {
    let text: String
    init(_ text: String) { self.text = text }
  }

  private static let few = 24

  /// Creates an object without members.
  public init() {}

  /// Creates an object with members in the given order. A repeated name keeps its first place and takes the last value.
  public init(_ members: some Sequence<(String, JSON)>) {
    for (key, value) in members { self[key] = value }
  }

  init(number text: String) { content = .number(NumberText(text)) }

  /// The text of the number that this object stands for, if any.
  var number: String? { if case .number(let number) = content { number.text } else { nil } }

  /// Member names in order.
  public var keys: [String] { members.map(\.key) }
  /// Number of members.
  public var count: Int { members.count }
  /// Whether the object has no members.
  public var isEmpty: Bool { members.isEmpty }

  /// The value of a member. Setting nil removes the member; setting an existing one keeps its place.
  public subscript(key: String) -> JSON? {
    get { position(of: key).map { members[$0].value } }
    set {
      switch (position(of: key), newValue) {
      case (let position?, let value?): members[position].value = value
      case (let position?, nil): remove(at: position)
      case (nil, let value?): append(key, value)
      case (nil, nil): break
      }
    }
  }

  private func position(of key: String) -> Int? {
    if case .many(let places) = content { return places[key] }
    let size = key.utf8.count
    return members.indices.first { members[$0].key.utf8.count == size && members[$0].key.isExactly(key) }
  }

  private mutating func append(_ key: String, _ value: JSON) {
    members.append((key, value))
    if case .many(var places) = content {
      content = .few  // releases the second reference, so that the dictionary changes in place
      places[key] = members.count - 1
      content = .many(places)
    } else {
      index()
    }
  }

  private mutating func remove(at position: Int) {
    let isLast = position == members.count - 1
    let key = members.remove(at: position).key
    if isLast, case .many(var places) = content {
      content = .few
      places[key] = nil
      content = .many(places)
    } else {
      index()
    }
  }

  private mutating func index() {
    guard members.count > Self.few else { return content = .few }
    content = .many(Dictionary(uniqueKeysWithValues: members.enumerated().map { (ExactText($1.key), $0) }))
  }
}

extension JSONObject: Hashable {
  /// Compares objects by members, whatever their order.
  public static func == (a: JSONObject, b: JSONObject) -> Bool {
    a.number == b.number && a.count == b.count && a.members.allSatisfy { b[$0.key] == $0.value }
  }

  public func hash(into hasher: inout Hasher) {
    var sum = 0  // makes the hash independent of the order
    for (key, value) in members {
      var member = Hasher()
      member.combine(ExactText(key))
      member.combine(value)
      sum &+= member.finalize()
    }
    hasher.combine(sum)
    hasher.combine(number)
  }
}

extension JSONObject: Sequence {
  /// The name and value of each member, in order.
  public func makeIterator() -> some IteratorProtocol<(key: String, value: JSON)> { members.makeIterator() }
}
