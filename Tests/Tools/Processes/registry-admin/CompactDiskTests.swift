import TestSupport
import Testing

@Suite(.enabled(if: DiskTests.mount != nil, "mounting needs root or user name spaces")) struct CompactDiskTests {
  /// Overwrites records four times on a small disk, runs the commands `event`, and compacts.
  private func compact(count: Int, byteCount: Int, after event: String) throws {
    let store = Store()
    let script = """
      . "\(checkout)/Tests/Tools/functions"; tester
      mkdir disk; mount -t tmpfs -o size=150m none disk
      export HYPERTOOLS_STORE=disk/store HYPERTOOLS_TIMEOUT=2m
      fill() { cat /dev/zero >disk/filler 2>/dev/null; }
      end() { kill -$1 $server; wait $server; echo "the node has ended with $?" >&2; }
      show() { { registry-admin status; ls -ls disk/store; df -k disk; tail server.err; } >&2; }
      serve registry-admin run
      for text in old1 old2 old3 old4 last; do
        seq \(count) | jq -c --arg text $text '
          {name: "m\\(.)", type: "text", driveKey: ("0" * 64), description: ($text * \(byteCount / 4))}' |
          rpc-call --server $peer --wait-signed --batch put-entry >/dev/null || echo 'not written'
      done
      \(event)
      ls -ls disk/store >&2
      registry-admin compact --keep-changes 0 --yes >&2; echo $? $(($(df --output=avail -m disk | tail -n 1) > 4))
      show
      hdb-view count; hdb-view get m2 --json | jq -r '.description[:4]'
      cat disk/store/store.db* | grep -ac 'old[1-4]old'; sqlite3 disk/store/store.db 'PRAGMA integrity_check'
      kill $(jobs -p) 2>/dev/null; wait
      """
    try store.folder.write("script", Array(script.utf8))
    let result = try store.shell("\(DiskTests.mount!) bash script")
    #expect(result.lines == ["0 1", "\(count)", "last", "0", "ok"], "\(result.messages)")
  }

  @Test(arguments: ["end TERM; fill", "end KILL; fill", "fill", "fill; end TERM"])
  func compactingMakesRoomOnAFullDisk(event: String) throws {
    try compact(count: 2_000, byteCount: 200, after: event)
  }

  /// The store has writes of another member that were never applied, and do not fit.
  @Test func aBacklogWaitsUntilThereIsRoom() throws {
    try compact(
      count: 40, byteCount: 50_000,
      after: """
        _base=$(registry-admin status --json | jq -r .baseKey); member b --peer $peer
        await registry-admin add-writer --no-vote b; await rpc-call --store b --wait-signed put-entry "$(hdb-view get m1 --json)"
        await registry-admin status --store b --wait-synced; end TERM
        seq 40 | jq -c '{name: "m\\(.)", type: "text", driveKey: ("0" * 64), description: ("last" * 12000)}' |
          rpc-call --store b --batch put-entry >/dev/null
        stop $b; log=$(registry-admin status --store b --json | jq -r .localKey)
        hc-log export --store b $log | hc-log import >&2 || echo 'not imported'
        fill
        """)
  }

  @Test(arguments: [(40, 50_000), (3, 900_000)])
  func largeRecordsAreDeletedInStepsThatFit(count: Int, byteCount: Int) throws {
    try compact(count: count, byteCount: byteCount, after: "end TERM; fill")
  }
}
