import TestSupport
import Testing

/// Disks that are full or read-only. Not every machine lets a test mount one.
@Suite struct DiskTests {
  /// The command prefix with which a test can mount a file system: as root or in a user namespace; nil when it cannot.
  static let mount: String? = ["unshare -m", "unshare -Urm"].first { way in
    let folder = TemporaryDirectory()
    defer { withExtendedLifetime(folder) {} }
    return (try? Command("sh", ["-c", "\(way) mount -t tmpfs none ."], folder: folder.path).run().status) == 0
  }

  @Test(.enabled(if: mount != nil, "mounting needs root or user name spaces"))
  func repositorySurvivesAFullDiskAndIsRestoredFromAReadOnlyOne() throws {
    let result = try Store().shell(
      """
      mkdir disk m; head -c 2000000 /dev/urandom >m/big
      { hc-drive create d; hc-drive import m d; } >/dev/null 2>&1
      \(Self.mount!) bash -c '
        mount -t tmpfs -o size=4m none disk
        for night in 1 2; do registry-admin backup --repository disk/r >/dev/null 2>&1; done
        cat /dev/zero >disk/filler 2>/dev/null
        registry-admin backup --repository disk/r 2>messages; echo $? $(grep -c "error.*disk/r is full" messages)
        registry-admin snapshots thin --keep-within 0s --json disk/r | jq -c .snapshots
        mount -o remount,bind,ro disk
        registry-admin snapshots check disk/r >/dev/null; echo $?
        registry-admin restore --store new disk/r >/dev/null 2>&1; hc-drive cat --store new d /big | cmp - m/big; echo $?
      '
      """)
    #expect(result.text == "7 1\n[1]\n0\n0\n")
  }

  @Test(.enabled(if: mount != nil, "mounting needs root or user name spaces"))
  func fullStoreIsBackedUpAndAMissingMountIsRefused() throws {
    let result = try Store().shell(
      """
      mkdir own usb
      \(Self.mount!) bash -c '
        mount -t tmpfs -o size=16m none own; mount -t tmpfs none usb; export HYPERTOOLS_STORE=own/store
        { registry-admin init; hc-log create log; seq 20000 | hc-log append log; } >/dev/null 2>&1
        head -c $(($(df --output=avail own | tail -n 1) - 200))K /dev/zero >own/filler
        backup() { TMPDIR=own registry-admin backup --with-secrets --repository usb/r 2>&1 | grep -c "no disk is mounted"; }
        backup; ls usb/r/snapshots | wc -l
        umount usb; backup; backup; ls usb | wc -l
        mount -t tmpfs none usb; backup
      '
      """)
    #expect(result.text == "0\n1\n1\n1\n0\n0\n", "\(result.messages)")
  }

  /// No other folder has room for the temporary copy.
  @Test(.enabled(if: mount != nil, "mounting needs root or user name spaces"))
  func oneFullDiskForEverythingIsThinnedAndNoDamageIsClaimed() throws {
    let result = try Store().shell(
      """
      mkdir disk
      \(Self.mount!) bash -c '
        mount -t tmpfs -o size=40m none disk; cd disk; export HYPERTOOLS_STORE=store
        { hc-log create log; head -c 3M /dev/urandom | base64 -w 9999 | hc-log append log; } >/dev/null 2>&1
        backup() { TMPDIR=. registry-admin backup -q --repository r "$@" 2>&1 | grep -o "is full\\|verified\\|damaged"; }
        for night in 1 2 3 4; do backup >/dev/null; done
        for place in /dev/shm /var/tmp /tmp; do mount --rbind $place $place && mount -o remount,bind,ro $place; done
        cat /dev/zero >filler 2>/dev/null; truncate -s -1500K filler
        backup; backup --keep-within 1ms
      '
      """)
    #expect(result.text == "is full\nverified\n", "\(result.messages)")
  }

  /// The database would fit, but not the files of the store.
  @Test(.enabled(if: mount != nil, "mounting needs root or user name spaces"))
  func backupAndRestoreLeaveNothingOnAFullDisk() throws {
    let result = try Store().shell(
      """
      mkdir disk m; head -c 6000000 /dev/urandom >m/big
      { hc-drive create d; hc-drive import m d; registry-admin backup x; } >/dev/null 2>&1
      \(Self.mount!) bash -c '
        mount -t tmpfs -o size=3m none disk
        registry-admin backup disk/x 2>messages; echo $? $(grep -c "error.*no space" messages)
        registry-admin restore --store disk/new x 2>messages; echo $? $(grep -c "error.*no space" messages)
        ls -A disk
        TMPDIR=disk registry-admin backup - 2>/dev/null | registry-admin restore --store new - >/dev/null 2>&1; echo $?
      '
      """)
    #expect(result.text == "7 1\n7 1\n0\n")
  }

  @Test(.enabled(if: mount != nil, "mounting needs root or user name spaces"))
  func fullDiskLosesNothing() throws {
    let store = Store()
    let result = try store.shell(
      """
      mkdir disk store
      \(Self.mount!) bash -c '
        mount -t tmpfs -o size=2m none disk
        export HYPERTOOLS_STORE=disk/store
        hc-log create events >/dev/null
        yes "a line of text that fills the disk" | head -n 200000 | hc-log append events --acks >acks
        echo status $?
        hc-log verify && echo sound
        length=$(hc-log info --json events | jq .length)
        [ "$length" -ge "$(tail -n 1 acks)" ] && echo complete
      '
      """)
    #expect(result.text == "status 7\nsound\ncomplete\n", "\(result.messages)")
    #expect(result.messages.contains("no space left"))
  }

  @Test(.enabled(if: mount != nil, "mounting needs root or user name spaces"))
  func appendingContinuesAfterAFullDisk() throws {
    let store = Store()
    let lines = (0..<60_000).map { "\($0) and a text that fills the disk sooner\n" }.joined()
    try store.folder.write("lines", Array(lines.utf8))
    let result = try store.shell(
      """
      mkdir disk
      \(Self.mount!) bash -c '
        mount -t tmpfs -o size=3m none disk
        export HYPERTOOLS_STORE=disk/store
        hc-log create events >/dev/null
        hc-log append events <lines 2>first; echo $?
        hc-log info --json events | jq .length
        mount -o remount,size=60m disk
        hc-log append events --skip $(grep -o "skip [0-9]*" first | cut -d " " -f 2) <lines; echo $?
        hc-log cat events | cmp - lines && echo same
        mount -o remount,size=$(($(df --output=used -k disk | tail -n 1) / 1024 + 4))m disk
        ab-linearize append --input input --create <lines 2>second; echo $?
        mount -o remount,size=100m disk
        tail -n "$(grep -o "+[0-9]*" second)" lines | ab-linearize append --input input; echo $?
        ab-linearize causal --input input --text | tac | cut -d " " -f 3- | cut -c 1-9 | uniq -d
        ab-linearize clock --input input
      '
      """)
    let first = String(decoding: try readFile(store.folder.file("first")), as: UTF8.self)
    #expect(first.hasPrefix("hc-log: error: no space left for disk/store/store.db\n") && !first.contains("try again"))
    let hint = first.firstMatch(of: #/([0-9]+) records were appended to the log events/#)
    let count = try #require(hint.flatMap { Int($0.1) }, "\(first)")
    #expect(count > 0)
    #expect(result.lines == ["7", "\(count)", "0", "same", "7", "0", "input:60000"], "\(result.messages)")
  }

  @Test(.enabled(if: mount != nil, "mounting needs root or user name spaces"))
  func readOnlyDiskIsReported() throws {
    let store = try Store.withLog(["one"])
    try store.sql("PRAGMA wal_checkpoint(TRUNCATE)")
    let result = try store.shell(
      """
      \(Self.mount!) bash -c '
        mount --bind store store && mount -o remount,ro,bind store
        hc-log cat events; echo $?
        echo two | hc-log append events; echo $?
        hc-log create more; echo $?
      '
      """)
    #expect(result.text == "one\n0\n7\n7\n", "\(result.messages)")
    #expect(result.messages.contains("cannot be written"))
    #expect(try store.log("cat", "events").text == "one\n")
  }
}
