extension FuzzTarget {
  /// Everything that reads data of other programs.
  public static let all: [FuzzTarget] = [
    streams, archives, classic, apply, backups, schema, hyperbee, replication, protomux, json, definitions, hypercore,
    proofs, signatures, autobase, members, registry, hub,
    primitives, codecNames, indexKeys, replicationMessages, rpc, secureStream, udx, dht, hyperDHT, arguments,
  ]
}
