package import ByteCoding
package import Hypercore

/// The system cores to which links lead from those that somebody trusts.
package struct Trail {
  private struct Step {
    let core: Manifest
    let key: Fixed32
    let link: Link?
    let parent: Int?
  }

  private var steps: [Step] = []
  private var positions: [Fixed32: Int] = [:]
  /// The cores through which no way may lead.
  var avoided: Set<Fixed32> = []

  package init() {}

  /// Begins with the links that the founder of a base has written.
  package init(founder: Fixed32, _ links: [Link]) { for link in links where link.writer == founder { trust(link) } }

  package mutating func trust(_ core: Manifest) { add(Step(core: core, key: core.key, link: nil, parent: nil)) }
  package mutating func trust(_ link: Link) { add(Step(core: link.core, key: link.key, link: link, parent: nil)) }

  private mutating func add(_ step: Step) {
    guard positions[step.key] == nil, !avoided.contains(step.key) else { return }
    positions[step.key] = steps.count
    steps.append(step)
  }

  /// Goes as far as the links lead. Each is put after the latest core that it follows, so that a chain leaves none out.
  package mutating func follow(_ links: [Link]) {
    let links = links.sorted { $0.core.start < $1.core.start }
    var count: Int
    repeat {
      count = steps.count
      for link in links where positions[link.key] == nil {
        let parents = steps.indices.reversed().filter { link.follows(steps[$0].core) }
        guard let parent = parents.max(by: { steps[$0].core.start < steps[$1].core.start }) else { continue }
        add(Step(core: link.core, key: link.key, link: link, parent: parent))
      }
    } while steps.count > count
  }

  /// Does the same, and where the links end, goes on by the last words of the signers.
  package mutating func follow(_ links: [Link], then logs: inout WriterLogs) throws {
    var (links, asked) = (links, Set<Fixed32>())
    follow(links)
    while let end = ends.first(where: { !asked.contains($0.key) }) {
      asked.insert(end.key)
      for writer in end.signerLogs { if let link = try logs.link(of: writer) { links.append(link) } }
      follow(links)
    }
  }

  /// The cores from which no link leads on.
  package var ends: [Manifest] {
    let parents = Set(steps.compactMap(\.parent))
    return steps.indices.filter { !parents.contains($0) }.map { steps[$0].core }
  }

  package subscript(key: Fixed32) -> Manifest? { positions[key].map { steps[$0].core } }

  /// The links that lead to a core; nil if none do.
  package func chain(to key: Fixed32) -> [Link]? {
    positions[key].map { sequence(first: $0) { steps[$0].parent }.compactMap { steps[$0].link }.reversed() }
  }
}
