import TestSupport
import Testing

/// Nodes without `--listen`. They run in a network of their own, where the default port is free.
@Suite struct DefaultAddressTests {
  private static let network: String? = ["unshare -n", "unshare -Urn"].first { way in
    (try? Store().shell("\(way) ip link set lo up").status) == 0
  }

  private func run(_ script: String) throws -> Command.Result {
    try Store().shell(
      """
      \(Self.network!) bash <<'end'
      ip link set lo up
      . "\(checkout)/Tests/Tools/functions"
      key() { registry-admin status --storage $1 --json | jq -r .$2; }
      window() { registry-admin run --storage "$@" >$1.log 2>&1 & await grep '^listening .*@' $1.log; }
      \(script)
      kill $(jobs -p); wait
      end
      """)
  }

  @Test(.enabled(if: network != nil, "a network needs root or user name spaces, and ip"))
  func onlyTheDefaultGivesWay() throws {
    let result = try run(
      """
      window one; window two
      grep -c '^listening .*@127.0.0.1:9737$' one.log
      second=$(sed -n 's/^listening //p' two.log)
      grep -c "cannot listen on 127.0.0.1:9737 (address already in use), so using ${second#*@} " two.log
      await grep hint: two.log; grep -c 'hint: .*--peer' two.log
      rpc-call --server $second --timeout 2m --ping >/dev/null; echo $?
      registry-admin run --storage three --listen 127.0.0.1:9737 >/dev/null 2>&1; echo $?
      """)
    #expect(result.lines == ["1", "1", "1", "0", "7"], "\(result.messages)")
  }

  @Test(.enabled(if: network != nil, "a network needs root or user name spaces, and ip"))
  func nodesMeetWhicheverHasTheAddress() throws {
    let result = try run(
      """
      window one; first=$!; window two --bootstrap $(key one baseKey); second=$!
      window three --bootstrap $(key one baseKey)
      stop $first; stop $second; rm one.log two.log; window two; window one
      registry-admin add-writer --storage one $(key three localKey) >/dev/null
      await grep 'have become' three.log && echo met
      """)
    #expect(result.lines == ["met"], "\(result.messages)")
  }

  /// The three windows of docs/workshop.md.
  @Test(.enabled(if: network != nil, "a network needs root or user name spaces, and ip"), arguments: [false, true])
  func workshopRunsAsTyped(withDHT: Bool) throws {
    let result = try run(
      """
      \(withDHT ? "dht-node run 2>dht.log & await grep ^listening dht.log; export HYPERTOOLS_DHT=127.0.0.1" : "")
      window one; first=$!
      for store in two three; do window $store --bootstrap $(key one baseKey); done
      for store in two three; do
        await grep 'waits to be admitted by' $store.log
        key $store viewLength
        stop $first
        registry-admin admin-add-writer --storage one $(key $store localKey) >one.log 2>&1 & first=$!
        await grep 'have become' $store.log && echo $store
      done
      key three private
      """)
    #expect(result.lines == ["0", "two", "0", "three", "true"], "\(result.messages)")
  }
}
