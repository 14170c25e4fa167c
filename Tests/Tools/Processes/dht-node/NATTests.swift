import TestSupport
import Testing

let hasLab = (try? Store().shell("'\(checkout)/Tests/Tools/nat-lab' 'machine a 101 random'").status) == 0

/// Tools on machines of their own, behind firewalls and the NATs of Linux.
@Suite(.enabled(if: hasLab, "a laboratory needs root or user name spaces, ip and nft"))
struct NATTests {
  static func run(_ script: String) throws -> Command.Result {
    try Store().shell(
      """
      "\(checkout)/Tests/Tools/nat-lab" "$(cat <<'end'
      # node NAME [OPTION…]: starts a node on that machine, and sets $key.
      node() {
        on $1 registry-admin run --store "$@" >$1.log 2>&1 &
        await grep -E '^listening \\w+$' $1.log; key=$(sed -n 's/^listening \\(\\w*\\)$/\\1/p' $1.log)
      }
      reachable() {
        await grep 'reachable: ' $1.log
        registry-admin status --store $1 --json | jq -r '.reachable | "\\(.kind) \\(.port) \\(.nextStep != null)"'
      }
      \(script)
      end
      )"
      """)
  }

  @Test(arguments: ["open", "cone", "random"], ["open", "cone", "random"])
  func eightOfNinePairsConnect(client: String, server: String) throws {
    let call = "on a rpc-call --server $key --timeout 1m --ping"
    let isPossible = client != "random" || server != "random"
    // One in a thousand attempts through a random NAT misses.
    let result = try Self.run(
      """
      dht 4; machine a 101 \(client); machine b 102 \(server); node b
      \(isPossible ? "await \(call)" : "\(call) 2>&1 | grep -c 'cannot be reached directly\\|behind NATs that choose random ports'"); echo $?
      """)
    #expect(result.lines == (isPossible ? ["0"] : ["2", "0"]), "\(result.messages)")
  }

  @Test func statusSaysWhatIsInTheWay() throws {
    let result = try Self.run(
      """
      dht 4; number=100
      for kind in open forwarded firewall cone random; do machine $kind $((++number)) $kind; node $kind; done
      for kind in open forwarded firewall cone random; do reachable $kind; done
      registry-admin status --store firewall | grep -c '^reachable .*firewall.*open UDP port 49737$'
      grep -c 'reachable: yes, at 10.91.0.102, UDP port 49737$' forwarded.log
      """)
    #expect(
      result.lines == [
        "open 49737 false", "open 49737 false", "firewall 49737 true", "consistent-nat 49737 true",
        "random-nat 49737 true", "1", "1",
      ], "\(result.messages)")
  }

  @Test func portMovesUpwardsUnlessItIsNamed() throws {
    let result = try Self.run(
      """
      dht 1; machine a 101 open
      port() { await grep 'UDP port' $1; sed -n 's/.*UDP port \\([0-9]*\\).*/\\1/p' $1 | head -n 1; }
      hc-log create log >/dev/null; hc-drive create drive >/dev/null
      node a; port a.log
      on a hc-log replicate --live log 2>second & port second
      on a hc-drive serve --dht-port 4000 2>third & port third
      on a hc-log replicate --live --dht-port 4000 log 2>&1; echo $?
      # A node of the DHT that is not up yet keeps its port.
      machine b 102 open; node b --dht 10.91.0.1,10.91.0.102; port b.log
      """)
    #expect(
      result.lines == [
        "49737", "49738", "4000", "hc-log: error: cannot listen on 0.0.0.0:4000: address already in use",
        "hc-log: hint: choose another UDP port with --dht-port", "7", "49738",
      ], "\(result.messages)")
  }

  @Test func serverIsFoundAgainAfterItsNATForgotIt() throws {
    let result = try Self.run(
      """
      dht 4; machine a 101 cone; machine b 102 cone; node b
      on b-nat nft 'flush chain ip edge out; add rule ip edge out oifname wan meta l4proto udp masquerade to :2000-2999'
      ip -n b-nat link set wan down; ip -n b-nat link set wan up
      await sh -c "ip netns exec a rpc-call --server $key --ping | grep 'to 10.91.0.102:2...$'"; echo $?
      """)
    #expect(result.lines == ["0"], "\(result.messages)")
  }

  @Test func nodeAnswersFromTheAddressThatWasAsked() throws {
    let result = try Self.run(
      """
      machine a 101 open
      dht-node run --address 10.91.0.2 2>log & await grep ^listening log
      for host in 10.91.0.2 10.91.0.1; do on a dht-node ping --timeout 1m --json $host | jq '.id != null'; done
      dht-node ping --timeout 1m 127.0.0.1 >/dev/null; echo $?
      node a --dht 10.91.0.2; dht-node find --timeout 1m --dht 10.91.0.2 $key | cut -d ' ' -f 2
      """)
    #expect(result.lines == ["true", "false", "0", "10.91.0.2:49737"], "\(result.messages)")
  }

  @Test func namesWithoutAnAddressAreLookedUpAgain() throws {
    let result = try Self.run(
      """
      dht 1; machine a 101 open; : >hosts; mount --bind hosts /etc/hosts
      export HYPERTOOLS_DHT=first.test
      on a registry-admin run --store a >a.log 2>&1 &
      dht-node run --listen 10.91.0.2 2>second.log &
      await grep 'reachable: no' a.log; await grep ^listening second.log
      grep -l 'warning: no IPv4 address is known for first.test' a.log second.log | wc -l
      echo 10.91.0.1 first.test >>hosts
      await grep -E '^listening \\w+$' a.log; key=$(sed -n 's/^listening \\(\\w*\\)$/\\1/p' a.log)
      rpc-call --dht gone.test,first.test --server $key --timeout 1m --ping 2>&1 >/dev/null | cut -d : -f 1-3
      await dht-node find --dht 10.91.0.2 $key; echo $?
      dht-node find --dht gone.test $key 2>&1 | cut -d : -f 1-3
      """)
    #expect(
      result.lines == [
        "2", "rpc-call: warning: no IPv4 address is known for gone.test", "0",
        "dht-node: error: no IPv4 address is known for gone.test",
      ], "\(result.messages)")
  }
}
