import TestSupport
import Testing

/// docs/05-clusters.md, in name spaces.
@Suite(.enabled(if: hasLab, "a laboratory needs root or user name spaces, ip and nft"))
struct MachineTests {
  private static let functions = """
    start() {
      rm -f $1.log
      ip netns exec $1 registry-admin run --store $1 --name $1 "${@:2}" >$1.log 2>&1 &
      eval $1=$!
      await grep '^listening .*@' $1.log
    }
    shows() { registry-admin status --store $1 --json | jq -e "$2"; }
    meet() { for n in north south west; do await shows $n '[.writers[] | select(.isIndexer and .direct)] | length == 3'; done; }
    invite() { registry-admin invite --store north; }
    put() { entries $2 $2 | on $1 rpc-call --identity me.key --base $base --server $3 --timeout 2m --wait-signed put-entry; }
    echo "write $(rpc-call --make-identity me.key) me" >rights

    """

  @Test func oneTokenEachBehindFirewalls() throws {
    let result = try NATTests.run(
      Self.functions + """
        number=100
        for n in north south west; do
          machine $n $((++number)) firewall; on $n nft insert rule ip edge in tcp dport 9737 accept
        done
        start north --listen 0.0.0.0:9737 --rights rights; base=$(shows north .baseKey | tr -d '"')
        start south --join $(invite); start west --join $(invite)
        meet; put north 1 10.91.0.101:9737; echo $?
        on north rpc-call --base $base --server 10.91.0.103:9737 list-entries; echo $?
        # Without the first node and without their tokens, the others still find each other.
        for pid in $north $south $west; do stop $pid; done
        start south --rights rights; start west
        put north 2 10.91.0.102:9737; echo $?
        await shows west '.entries == 2 and .private' && echo both
        """)
    #expect(result.lines == ["0", "5", "0", "both"], "\(result.messages)")
  }

  /// Only the first node is told of the DHT, and no port is open.
  @Test func aTokenLeadsThroughNATs() throws {
    let result = try NATTests.run(
      Self.functions + """
        dht 4; unset HYPERTOOLS_DHT; machine north 101 cone; machine south 102 cone; machine west 103 firewall
        start north --dht 10.91.0.1 --rights rights; base=$(shows north .baseKey | tr -d '"')
        await grep -E '^listening \\w+$' north.log
        start south --join $(invite); start west --join $(invite)
        meet; put north 1 127.0.0.1:9737; echo $?
        """)
    #expect(result.lines == ["0"], "\(result.messages)")
  }
}
