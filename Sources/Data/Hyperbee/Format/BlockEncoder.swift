/// Encodes put and delete blocks. Reuses its buffer for all blocks of a batch.
struct BlockEncoder {
  private var index: [UInt8] = []

  /// - Parameter levels: the tree nodes of the block, in order, with their current contents.
  mutating func encode(key: [UInt8], value: [UInt8]?, levels: [Child?]) -> [UInt8] {
    index.removeAll(keepingCapacity: true)
    for child in levels { append(child?.node) }
    var bytes: [UInt8] = []
    bytes.reserveCapacity(
      Protobuf.fieldSize(index.count) + Protobuf.fieldSize(key.count)
        + (value.map { Protobuf.fieldSize($0.count) } ?? 0))
    Protobuf.append(field: 1, count: index.count, to: &bytes)
    bytes.append(contentsOf: index)
    Protobuf.append(field: 2, count: key.count, to: &bytes)
    bytes.append(contentsOf: key)
    if let value {
      Protobuf.append(field: 3, count: value.count, to: &bytes)
      bytes.append(contentsOf: value)
    }
    return bytes
  }

  /// A put writes about a hundred numbers, so they go into plain memory: an array checks its buffer for each byte.
  private mutating func append(_ node: DraftNode?) {
    guard let node else { return Protobuf.append(field: 1, count: 0, to: &index) }
    let (keys, children) = (node.keys, node.children)
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 10 * (keys.count + 2 * children.count)) { numbers in
      var end = 0
      func put(_ value: UInt64) {
        Protobuf.bytes(of: value) {
          numbers[end] = $0
          end += 1
        }
      }
      for i in 0..<keys.count { put(keys.sequence(i)) }
      let middle = end
      for link in children {
        let address = link.address
        put(address.sequence)
        put(UInt64(address.offset))
      }
      append(keys: .init(rebasing: numbers[..<middle]), children: .init(rebasing: numbers[middle..<end]))
    }
  }

  private mutating func append(keys: UnsafeBufferPointer<UInt8>, children: UnsafeBufferPointer<UInt8>) {
    let size =
      (keys.isEmpty ? 0 : Protobuf.fieldSize(keys.count)) + (children.isEmpty ? 0 : Protobuf.fieldSize(children.count))
    Protobuf.append(field: 1, count: size, to: &index)
    if !keys.isEmpty {
      Protobuf.append(field: 1, count: keys.count, to: &index)
      index.append(contentsOf: keys)
    }
    if !children.isEmpty {
      Protobuf.append(field: 2, count: children.count, to: &index)
      index.append(contentsOf: children)
    }
  }
}
