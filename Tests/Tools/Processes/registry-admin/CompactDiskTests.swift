import TestSupport
import Testing

@Suite(.enabled(if: DiskTests.mount != nil, "mounting needs root or user name spaces")) struct CompactDiskTests {
  @Test func compactingMakesRoomOnAFullDisk() throws {
    let store = Store()
    let script = """
      mkdir disk; mount -t tmpfs -o size=100m none disk
      export HYPERTOOLS_STORE=disk/store HYPERTOOLS_TIMEOUT=2m
      registry-admin run --listen unix:node.sock >log 2>&1 &
      until server=$(grep -o '[a-z0-9]*@unix:.*' log); do sleep 0.05; done
      for text in one two three four five; do
        seq 2000 | jq -c --arg text $text '{name: "m\\(.)", type: "text", driveKey: ("0" * 64), description: ($text * 50)}' |
          rpc-call --server $server --wait-signed --batch put-entry >/dev/null
      done
      kill $!; wait; cat /dev/zero >disk/filler 2>/dev/null
      registry-admin compact --keep-changes 0 --yes >/dev/null; echo $? $(($(df --output=avail -m disk | tail -n 1) > 4))
      hdb-view count; hdb-view get m7 --json | jq -r '.description[:4]'
      """
    try store.folder.write("script", Array(script.utf8))
    let result = try store.shell("\(DiskTests.mount!) bash script")
    #expect(result.text == "0 1\n2000\nfive\n", "\(result.messages)")
  }
}
