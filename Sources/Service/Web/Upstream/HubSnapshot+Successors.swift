package import ByteCoding
package import HubProtocol

extension HubSnapshot {
  /// The files of this commit that a program is likely to load if it has loaded some files of an earlier one.
  ///
  /// Those with the same paths are certain. Added files count because a program takes what it finds in the list: a new
  /// template, or weights in another format or number of shards.
  package func successors(of paths: Set<ExactText>, in old: HubSnapshot) -> [FileList.File] {
    func folder(_ file: FileList.File) -> [Substring] { file.path.split(separator: "/").dropLast() }
    func size(_ files: [FileList.File]) -> UInt64 { FileList(id: id, files: files).byteCount }
    let (before, files) = (old.storableFiles, storableFiles)
    let had = before.filter { paths.contains($0.path) }
    guard had.count < before.count || had.isEmpty else { return files }
    let (folders, hasMoved) = (Set(had.map(folder)), had.contains { self[$0.path] == nil })
    let added = files.filter { old[$0.path] == nil && !paths.contains($0.path) }
    let near = added.filter { folders.contains(folder($0)) }
    // Far more than the program has loaded are other variants, such as further quantizations. So the choice narrows.
    let choices = [hasMoved ? added : near, near, near.filter { $0.path.hasSuffix(".safetensors") }]
    let small = choices.map { $0.filter { $0.hash == nil } }.first { $0.count <= had.count + 100 }
    let large = choices.map { $0.filter { $0.hash != nil } }.first { size($0) <= 3 * size(had) }
    return files.filter { paths.contains($0.path) } + (small ?? []) + (large ?? [])
  }
}
