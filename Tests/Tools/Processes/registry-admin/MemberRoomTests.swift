import TestSupport
import Testing

/// Changes of the indexers on small disks.
@Suite(.enabled(if: DiskTests.mount != nil, "mounting needs root or user name spaces")) struct MemberRoomTests {
  /// Runs commands beside three indexers, of which `b` has a disk of its own.
  private func run(_ commands: String) throws -> (text: String, messages: String) {
    let store = Store()
    let script = """
      . "\(checkout)/Tests/Tools/functions"
      export HYPERTOOLS_TIMEOUT=2m
      mkdir b; mount -t tmpfs -o size=64m,mode=700 none b
      member a; member b --bootstrap "$(registry-admin key base --store a)"; member c; indexers a b c
      \(commands)
      kill $(jobs -p) 2>/dev/null; wait
      """
    try store.folder.write("script", Array(script.utf8))
    let result = try store.shell("\(DiskTests.mount!) bash script")
    return (result.text, "\(result.messages)")
  }

  @Test func aMemberFollowsTheChangeWithoutRoomForACopy() throws {
    let result = try run(
      """
      seq 100 | jq -c '{name: "m\\(.)", type: "text", driveKey: ("0" * 64), description: ("x" * 100000)}' |
        rpc-call --store a --wait-signed --batch put-entry >/dev/null
      await registry-admin status --store b --wait-synced --wait-indexed
      registry-admin compact --store b --keep-changes 0 --yes >/dev/null
      mount -o remount,size=$(($(megabytes b) + 6))m b
      registry-admin remove-writer --store a c >/dev/null; await grep -q 'no longer' c.log; stop $c
      rpc-call --store a --wait-signed put-entry "$(entries 1 1)"; echo $?
      hdb-view count --store b --consistency fresh
      """)
    #expect(result.text == "0\n101\n", "\(result.messages)")
  }

  @Test func aFullDiskIsNamedAndCanPreventTheChange() throws {
    let result = try run(
      """
      member d; cat /dev/zero >b/filler 2>/dev/null
      is_full() { cat /dev/zero >>b/filler 2>/dev/null; registry-admin status --store a --json | grep -q disk-full; }
      await is_full
      registry-admin add-writer --store a --dry-run d 2>&1 | grep -c 'warning: .*(b) has a full disk'
      registry-admin remove-writer --store a c 2>refusal; echo $? $(grep -c 'signing would stop.*(b)' refusal)
      registry-admin rotate --store a --live c d >/dev/null 2>refusal; echo $? $(grep -c 'signing would stop.*(b)' refusal)
      registry-admin remove-writer --store a --dry-run b >/dev/null 2>messages; echo $? $(grep -c 'full disk\\|no disk space' messages)
      """)
    #expect(result.text == "1\n5 1\n5 1\n0 0\n", "\(result.messages)")
  }
}
