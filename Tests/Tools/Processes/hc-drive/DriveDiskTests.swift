import TestSupport
import Testing

/// Drives on a small disk.
@Suite(.enabled(if: DiskTests.mount != nil, "mounting needs root or user name spaces")) struct DriveDiskTests {
  /// Runs a script with a store on a disk of 30 MiB, the folder `m` with a file of 20, and a drive.
  private func run(_ script: String) throws -> Command.Result {
    let store = Store()
    let start = """
      mkdir disk m; mount -t tmpfs -o size=30m none disk
      export HYPERTOOLS_STORE=disk/store HYPERTOOLS_TIMEOUT=2m
      head -c 20M /dev/urandom >m/w; key=$(hc-drive create drive)
      room() { df --output=avail -m disk | tail -n 1 | xargs; }
      fill() { cat /dev/zero >disk/filler 2>/dev/null; }

      """
    try store.folder.write("script", Array((start + script).utf8))
    return try store.shell("\(DiskTests.mount!) bash script")
  }

  @Test func importChecksForRoomFirst() throws {
    let result = try run(
      """
      head -c 20M /dev/urandom >m/x; before=$(room)
      hc-drive import m drive; echo $? $((before - $(room) <= 1))
      cp m/w m/x; hc-drive import -q m drive | xargs
      hc-drive create other >/dev/null; hc-drive import -q m other | xargs
      """)
    #expect(result.text == "7 1\n+ /w + /x\n+ /w + /x\n", "\(result.messages)")
    #expect(result.messages.contains("is too full: 40 MiB are needed"))
  }

  @Test func aNodeWarnsInTimeAndDeletesOnAFullDisk() throws {
    let result = try run(
      """
      . "\(checkout)/Tests/Tools/functions"; tester
      member a --drives; ln -s disk/store b; member b --drives --http unix:web --bootstrap $_base; indexers a b
      problems() { registry-admin status --store b --json | jq -r '[.problems[].reason] | join(" ")'; }
      head -c 16M /dev/urandom >m/w; hc-drive publish -q -s a m me/m >/dev/null; problems
      curl -s --unix-socket web localhost/metrics | grep -c '^hypertools_disk_free_bytes [0-9]'
      fill; rpc-call --server $(at b) put-entry "$(entries 1 1)" 2>&1 | grep -c 'is reserved for deletions'; problems
      for n in $(seq 50); do rpc-call --server $(at a) --wait-signed put-entry "$(entries $n $n)" || echo failed; done
      hc-drive delete --server $(at b) --yes me/m 2>&1 | grep -c 'pass --no-trash'
      hc-drive delete --server $(at b) --yes --no-trash me/m >/dev/null; echo $?
      await rpc-call --server $(at b) --wait-signed put-entry "$(entries 1 1)"; await test -e b/reserve
      kill $(jobs -p); wait
      """)
    #expect(result.lines == ["disk-low", "1", "1", "disk-full", "1", "0"], "\(result.messages)")
  }

  /// The write-ahead log must not take all of the room, since copying it to the database needs some.
  @Test func aDiskThatTheDatabaseHasFilledCanBeFreed() throws {
    let result = try run(
      """
      . "\(checkout)/Tests/Tools/functions"; tester
      ln -s disk/store a; member a --drives; head -c 14M /dev/urandom >m/w; hc-drive publish -q -s a m me/m >/dev/null
      put() {
        head -c $2 /dev/urandom | base64 -w 0 >text
        entries $1 $1 | jq -c --rawfile text text '.description = $text' | rpc-call --server $(at a) --retries 0 put-entry
      }
      n=0; while put $((n += 1)) 300000 2>said; do :; done
      grep -cE 'no space left|disk is almost full' said
      hc-drive delete -s a --yes --no-trash me/m >/dev/null; echo $?
      await put 0 10; kill $(jobs -p); wait
      """)
    #expect(result.lines == ["1", "0"], "\(result.messages)")
  }

  @Test func copiesThatOthersHoldGiveWayToTheDatabase() throws {
    let result = try run(
      """
      . "\(checkout)/Tests/Tools/functions"; tester
      mkdir -m 700 disk/store; ln -s disk/store b
      member a --drives; member b --drives --bootstrap $_base; member c --drives; indexers a b c
      files() { find b/files -type f -size +4M | wc -l; }; has() { test $(files) = $1; }
      for n in 1 2 3; do head -c 5M /dev/urandom >m/w; hc-drive publish -q -s a m me/m >/dev/null; await has $n; done
      await sh -c 'test $(find c/files -type f -size +4M | wc -l) = 3'
      n=0; while test $(room) -gt 3 -a $(files) = 3; do
        head -c 150000 /dev/urandom | base64 -w 0 >text; n=$((n + 1))
        entries $n $n | jq -c --rawfile text text '.description = $text' | rpc-call --server $(at b) --wait-signed put-entry || break
      done
      await has 2; await sh -c "registry-admin status --store b | grep 'the disk lacks'"; files
      cmp m/w b/files/$(sha256sum <m/w | cut -c 1-64) 2>&1; kill $(jobs -p); wait
      """)
    #expect(result.lines == ["2"], "\(result.messages)")
  }

  @Test func refusalsAndTheStatusNameTheTrash() throws {
    let result = try run(
      """
      . "\(checkout)/Tests/Tools/functions"; tester
      mkdir -m 700 disk/node; ln -s disk/node a; member a --drives
      head -c 14M /dev/urandom >m/w; hc-drive publish -q -s a m me/m >/dev/null
      rpc-call -q --store a --wait-signed delete-entry '{"name":"me/m"}' >/dev/null
      await sh -c "registry-admin status -s a | grep 'space on the disk.*the trash uses up to 14 MiB'"
      head -c 20M /dev/urandom >m/w
      hc-drive publish -s a m me/other 2>&1 | grep -c 'the trash uses'
      hc-drive publish -s laptop --server $(at a) m me/other 2>&1 | grep -c 'the disk lacks.*the trash uses'
      kill $(jobs -p); wait
      """)
    #expect(result.lines == ["1", "1"], "\(result.messages)")
  }

  @Test func getChecksForRoomFirst() throws {
    let result = try run(
      """
      . "\(checkout)/Tests/Tools/functions"
      key=$(hc-drive create -s origin drive); hc-drive import -q -s origin m drive >/dev/null
      serve hc-drive serve -s origin
      hc-drive get $key --peer $peer -o disk/out; echo $? $(($(room) >= 28))
      hc-drive get $key -s copy --peer $peer -o disk/out && cmp m/w disk/out/w || echo failed
      stop
      """)
    #expect(result.text == "7 1\n+ /w\n", "\(result.messages)")
    #expect(result.messages.contains("is too full: 40 MiB are needed"))
  }

  @Test(arguments: ["", "split -b 500k m/w m/part-; rm m/w"])
  func freeWorksOnAFullDisk(preparation: String) throws {
    let result = try run(
      """
      \(preparation)
      mount -o remount,size=60m disk; hc-drive import -q m drive >/dev/null; hc-drive rm -r drive /; fill
      hc-drive free drive >/dev/null; echo $? $(($(room) >= 18))
      hc-log verify && ls disk/store/reserve
      """)
    #expect(result.text == "0 1\ndisk/store/reserve\n", "\(result.messages)")
  }
}
