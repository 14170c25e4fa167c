/// A put or delete: the positions of key, value and levels in its block. See ``Hyperbee``.
struct Block {
  let bytes: [UInt8]
  let sequence: UInt64
  private let index: Range<Int>
  private let keyRange: Range<Int>
  private let valueRange: Range<Int>?

  /// - Throws: ``BeeError/invalidBlock(sequence:reason:)`` when the bytes are malformed, or the index or key is
  ///   missing.
  init(decoding bytes: [UInt8], sequence: UInt64) throws(BeeError) {
    self.bytes = bytes
    self.sequence = sequence
    var index: Range<Int>?
    var key: Range<Int>?
    var value: Range<Int>?
    var reader = ProtobufReader(bytes)
    do throws(ProtobufReader.Malformed) {
      while let (number, range) = try reader.field() {
        switch number {
        case 1: index = range
        case 2: key = range
        case 3: value = range
        default: break
        }
      }
    } catch {
      throw Hyperbee2.refusal(of: bytes, at: sequence, otherwise: "malformed node")
    }
    guard let index, let key else {
      throw Hyperbee2.refusal(of: bytes, at: sequence, otherwise: "the block lacks its key or its B-tree index")
    }
    self.index = index
    keyRange = key
    valueRange = value
  }

  var key: [UInt8] { Array(bytes[keyRange]) }
  var value: [UInt8]? { valueRange.map { Array(bytes[$0]) } }

  /// The tree nodes of this block. They are not checked against the rules of the tree.
  func levels() throws(BeeError) -> [BTreeNode] {
    var levels: [BTreeNode] = []
    do throws(ProtobufReader.Malformed) {
      var reader = ProtobufReader(bytes, in: index)
      while let (number, range) = try reader.field() {
        if number == 1 { levels.append(try level(range)) }
      }
    } catch {
      throw .invalidBlock(sequence: sequence, reason: "malformed index")
    }
    return levels
  }

  /// The tree node at one position of this block, nil when there is none. It is not checked against the rules of the
  /// tree.
  func level(at offset: UInt32) throws(BeeError) -> BTreeNode? {
    do throws(ProtobufReader.Malformed) {
      var reader = ProtobufReader(bytes, in: index)
      var position: UInt32 = 0
      while let (number, range) = try reader.field() {
        guard number == 1 else { continue }
        if position == offset { return try level(range) }
        position += 1
      }
      return nil
    } catch {
      throw .invalidBlock(sequence: sequence, reason: "malformed index")
    }
  }

  /// Whether this is a delete: it has no value, and none of its levels names its own sequence number.
  func isDeletion() throws(BeeError) -> Bool {
    guard valueRange == nil else { return false }
    return try !levels().contains { node in
      (0..<node.keys.count).contains { node.keys.sequence($0) == sequence }
    }
  }

  private func level(_ range: Range<Int>) throws(ProtobufReader.Malformed) -> BTreeNode {
    var keys: [UInt64] = []
    var children: [NodeAddress] = []
    var reader = ProtobufReader(bytes, in: range)
    while let (number, range) = try reader.field() {
      var numbers = ProtobufReader(bytes, in: range)
      switch number {
      case 1:
        keys = []
        keys.reserveCapacity(min(range.count, 8))
        while !numbers.isAtEnd {
          guard let sequence = numbers.varint() else { throw ProtobufReader.Malformed() }
          keys.append(sequence)
        }
      case 2:
        children = []
        children.reserveCapacity(min(range.count / 2, 9))
        while !numbers.isAtEnd {
          guard let sequence = numbers.varint(), let offset = numbers.varint() else {
            throw ProtobufReader.Malformed()
          }
          children.append(NodeAddress(sequence: sequence, offset: UInt32(clamping: offset)))
        }
      default: break
      }
    }
    return BTreeNode(keys: KeyList(sequences: keys), children: children)
  }
}
