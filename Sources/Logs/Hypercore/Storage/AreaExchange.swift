/// A storage in which a core can take over the entries of another core without a copy (docs/internals/adr/0057).
package protocol AreaExchange: Storage {
  /// Makes the default area of each core that of the other core. Everything that is stored in an area stays there.
  func exchangeDefaultAreas(of first: CoreRecord, and second: CoreRecord) throws
}

extension MemoryStorage: AreaExchange {
  package func exchangeDefaultAreas(of first: CoreRecord, and second: CoreRecord) {
    assign(second.area, to: first)
    assign(first.area, to: second)
  }

  private func assign(_ id: AreaID, to core: CoreRecord) {
    guard let old = area(id) else { preconditionFailure("each core has a default area") }
    let properties = NewCore(
      key: core.key, discoveryKey: core.discoveryKey, manifest: core.manifest, publicKey: core.publicKey)
    updateCore(CoreRecord(id: core.id, new: properties, isFrozen: core.isFrozen, area: id))
    updateArea(old.with(id: id, core: core.id))
  }
}

extension Area {
  /// The same state under other numbers.
  func with(id: AreaID, core: CoreID) -> Area {
    Area(
      id: id, core: core, name: name, head: head, dependency: dependency, contiguousLength: contiguousLength,
      remoteContiguousLength: remoteContiguousLength)
  }
}
