extension Row {
  /// The table, in the order in which it is printed.
  static let all: [Row] =
    machine + logs + growth + proofs + bees + databases + bases + orders + graphs + causal + classicViews + streams
    + applyPrograms + archives
    + clusters + wire + datagrams + dht + calls + replication + drives + publishing + hub + https + mirror + smallFiles
    + nodes + queries + processes + backups + aged
}
