public import ByteCoding
public import Hypercore
internal import HypercoreCrypto

/// A log that is read directly from an archive.
public final class ArchivedLog: ReadableLog {
  private struct Section {
    var number: Int
    var blocks: [ArraySlice<UInt8>]
    var proof: [TreeNode]
  }

  private static let keptSectionCount = 4

  /// The head of the log, which was checked against its key.
  public let head: ArchivedHead
  /// The indexes of the blocks in the archive, as ascending ranges. Two ranges can be adjacent.
  public let stored: [Range<UInt64>]

  private let file: SectionFile
  private let number: Int
  private let firstFrame: Int
  private var kept: [Section] = []

  init(
    _ head: ArchivedHead, in file: SectionFile, number: Int, sections: [Range<UInt64>], firstFrame: Int
  ) {
    self.head = head
    self.file = file
    self.number = number
    self.firstFrame = firstFrame
    stored = sections
  }

  /// The core key.
  public var key: Fixed32 { head.key }
  public var length: UInt64 { head.tree.length }
  public var fork: UInt64 { head.tree.fork }
  public func snapshot() throws -> any ReadableLog { self }

  /// Whether the archive contains a block.
  public func has(_ index: UInt64) -> Bool { section(with: index) != nil }

  /// The block at `index`, as it is stored.
  ///
  /// - Throws: `LogError` when the archive does not contain it, ``ArchiveError`` when it is damaged.
  public func block(at index: UInt64) throws -> [UInt8] {
    guard let number = section(with: index) else { throw LogError.blockNotAvailable(index: index, length: length) }
    return Array(try section(number).blocks[Int(index - stored[number].lowerBound)])
  }

  /// One of the largest subtrees in a gap. The proofs of the sections around the gap have these.
  package func nodeOfGap(at index: UInt64) throws -> TreeNode? {
    let next = firstSection(endingAfter: index / 2)
    let proofs = try (next - 1...next).filter(stored.indices.contains).flatMap { try section($0).proof }
    return (proofs + head.tree.roots).first { $0.index == index }
  }

  private func section(_ number: Int) throws -> Section {
    if let section = kept.last(where: { $0.number == number }) { return section }
    let section = try read(number)
    if kept.count == Self.keptSectionCount { kept.removeFirst() }
    kept.append(section)
    return section
  }

  /// The index of the section that contains a block; nil when there is none.
  private func section(with index: UInt64) -> Int? {
    let number = firstSection(endingAfter: index)
    return number < stored.count && stored[number].contains(index) ? number : nil
  }

  private func firstSection(endingAfter index: UInt64) -> Int {
    var low = 0
    var high = stored.count
    while low < high {
      let middle = (low + high) / 2
      if stored[middle].upperBound <= index { low = middle + 1 } else { high = middle }
    }
    return low
  }

  private func read(_ number: Int) throws -> Section {
    let range = stored[number]
    let frame = firstFrame + number
    let part = "\(KeyIdentifier.encode(key)), blocks \(range.lowerBound) to \(range.upperBound - 1)"
    do {
      let section = try BlockSection(try file.content(of: frame, part: part))
      guard section.log == self.number, section.range == range else {
        throw DecodingError.invalid("its blocks do not match the index")
      }
      _ = try RangeProof.check(section.blocks, from: section.first, with: section.proof, in: head.tree)
      return Section(number: number, blocks: section.blocks, proof: section.proof)
    } catch let error as DecodingError {
      throw ArchiveError.damaged(offset: file.offset(of: frame), part: part, detail: "\(error)")
    } catch let error as MerkleError {
      throw ArchiveError.damaged(offset: file.offset(of: frame), part: part, detail: "\(error)")
    }
  }
}
