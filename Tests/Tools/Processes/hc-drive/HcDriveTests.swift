import Corestore
import Glibc
import Hypercore
import JSON
import TestSupport
import Testing

/// `hc-drive`, alone and between two stores.
@Suite(.timeLimit(.minutes(2))) struct HcDriveTests {
  /// A store with a drive of the files that a shell script makes in the folder `source`.
  private func published(_ script: String) throws -> (store: Store, key: String) {
    let store = Store()
    let made = try store.shell("set -e; mkdir source; cd source; \(script)")
    try #require(made.status == 0, "\(made.messages)")
    let key = try #require(try store.drive("create", "drive").lines.first)
    let result = try store.drive("import", "source", "drive")
    #expect(result.status == 0, "\(result.messages)")
    return (store, key)
  }

  @Test func folderComesBackAsItWas() throws {
    let (store, key) = try published(
      """
      mkdir sub; echo one >a; seq 20000 >sub/numbers; : >empty; printf '#!/bin/sh\\n' >run; chmod +x run
      ln -s ../a sub/link; echo odd >"$(printf 'two\\nlines')"
      """)
    #expect(try store.drive("get", "drive", "-o", "new/copy").lines.count == 6)
    #expect(try store.shell("diff -r source new/copy && [ -x new/copy/run ] && [ -L new/copy/sub/link ]").status == 0)
    #expect(try store.drive("create", "drive", "--if-missing").lines == [key])
    // Nothing has changed, so that nothing is copied in either direction.
    #expect(try store.drive("get", "drive", "-o", "new/copy").output.isEmpty)
    #expect(try store.drive("import", "source", "drive").output.isEmpty)
    #expect(try store.drive("cat", "drive", "sub/link").text == "one\n")
    #expect(try store.drive("cat", "drive", "sub/numbers", "-r", "-6..").text == "20000\n")
    #expect(try store.drive("ls", "drive").lines == ["a", "empty", "run", "sub/", #"two\nlines"#])
  }

  @Test func filesAndFoldersTakeEachOthersPlace() throws {
    let (store, _) = try published("mkdir a; echo 1 >a/x; echo 2 >b")
    _ = try store.drive("get", "drive", "-o", "copy")
    _ = try store.shell("cd source; rm -r a b; echo 3 >a; mkdir b; echo 4 >b/y")
    #expect(Set(try store.drive("import", "source", "drive").lines) == ["- /a/x", "+ /a", "- /b", "+ /b/y"])
    // What the drive does not have is removed only on request.
    #expect(try store.drive("get", "drive", "-o", "copy").status == 5)
    #expect(try store.drive("get", "drive", "-o", "copy", "--delete").status == 0)
    #expect(try store.shell("diff -r source copy").status == 0)
  }

  @Test func earlierVersionsStay() throws {
    let (store, _) = try published("echo old >file")
    let version = try #require(try store.drive("info", "drive", "--json").records[0]["version"]?.unsigned)
    #expect(try store.run("hc-drive", ["put", "drive", "file"], input: Array("new\n".utf8)).status == 0)
    #expect(try store.drive("ln", "drive", "file", "link").status == 0)
    #expect(try store.drive("diff", "drive", "\(version)").lines == ["~ /file", "+ /link"])
    #expect(try store.drive("cat", "drive", "link").text == "new\n")
    #expect(try store.drive("cat", "drive", "file", "--at", "\(version)").text == "old\n")
    #expect(try store.drive("free", "--all", "-n", "drive").text == "would delete 2 blocks, 8 B\n")
    #expect(try store.drive("free", "drive").text == "deleted 1 block, 4 B\n")
    #expect(try store.drive("cat", "drive", "file", "--at", "\(version)").status == 1)
    #expect(try store.drive("rm", "drive", "file", "link").status == 0)
    #expect(try store.drive("ls", "drive").output.isEmpty)
    #expect(try store.drive("verify", "drive").text == "0 files checked, all valid\n")
  }

  @Test func standardInputIsReadFromWhereItIs() throws {
    let (store, _) = try published("echo first >lines; echo second >>lines")
    let result = try store.shell(
      """
      set -e
      { read -r line; hc-drive put drive rest; } <source/lines
      # Node.js gives a socket to the programs that it starts.
      python3 -c 'import socket, subprocess
      a, b = socket.socketpair()
      a.sendall(b"sent\\n")
      a.close()
      subprocess.check_call(["hc-drive", "put", "drive", "socket"], stdin=b)'
      hc-drive cat drive rest; hc-drive cat drive socket
      """)
    #expect(result.text == "second\nsent\n", "\(result.messages)")
  }

  @Test func mistakesAreNamed() throws {
    let (store, key) = try published("mkdir sub; echo one >sub/a; ln -s ../../.. sub/out")
    for (arguments, status, message) in [
      (["create", "drive"], 5, "a drive is already called drive"),
      (["create", key], 2, "is not a name"),
      (["ls", "other"], 1, "no drive is called other"),
      (["cat", "drive", "sub"], 1, "/sub is a folder"),
      (["cat", "drive", "sub/b"], 1, "the drive has no file /sub/b"),
      (["cat", "drive", "sub/a", "-r", "4"], 1, "/sub/a has 4 bytes, and no byte 4"),
      (["cat", "drive", "sub/out"], 1, "the link /sub/out leads out of the drive"),
      (["put", "drive", "sub", "source/sub/a"], 5, "/sub is a folder"),
      (["put", "drive", "sub/a/b", "source/sub/a"], 5, "/sub/a is a file"),
      (["rm", "drive", "sub"], 2, "/sub is a folder with 2 files"),
      (["import", "drive", "source"], 7, "cannot read the folder drive"),
      (["import", ".", "drive"], 5, "is a store, whose secret keys would be in the drive"),
      (["get", "drive", "--delete"], 2, "--delete needs --output"),
      (["get", "drive", "-o", "copy"], 5, "the link /sub/out is not written: it leads out of the drive"),
      (["get", "model:tiny"], 1, "the store holds no registry"),
      (["serve", "drive"], 2, "--listen is needed"),
    ] as [([String], Int32, String)] {
      let result = try store.run("hc-drive", arguments)
      #expect(result.status == status && result.messages.contains(message), "\(arguments): \(result.messages)")
    }
    #expect(try store.shell("cmp source/sub/a copy/sub/a && [ ! -e copy/sub/out ]").status == 0)
  }

  @Test func nothingIsWrittenThroughLinks() throws {
    let (store, _) = try published("mkdir sub; echo mine >sub/file")
    _ = try store.shell("mkdir copy outside; ln -s ../outside copy/sub; ln -s ../outside/file copy/file")
    let result = try store.drive("get", "drive", "-o", "copy")
    #expect(result.status == 5 && result.messages.contains("sub is not a folder in copy"), "\(result.messages)")
    _ = try store.drive("put", "drive", "file", "source/sub/file")
    #expect(try store.drive("get", "drive", "file", "-o", "copy").status == 0)
    #expect(try store.shell("[ -z \"$(ls outside)\" ] && [ ! -L copy/file ]").status == 0)
  }

  @Test func encryptedDriveIsServedWithoutItsKey() throws {
    let store = Store()
    _ = try store.shell("echo secret >file; head -c 32 /dev/urandom >key; head -c 32 /dev/urandom >other")
    let key = try #require(try store.drive("create", "drive", "--encryption-key", "key").lines.first)
    #expect(try store.drive("put", "drive", "file", "file", "--encryption-key", "key").status == 0)
    for wrong in [[], ["--encryption-key", "other"]] {
      let result = try store.run("hc-drive", ["ls", "drive"] + wrong)
      #expect(result.status == 4 && result.messages.contains("encrypted with another key"), "\(result.messages)")
    }
    let server = try DriveServer(store)
    let copy = ["cat", key, "file", "--store", "copy", "--peer", server.peer, "--encryption-key", "key"]
    #expect(try store.run("hc-drive", copy).text == "secret\n")
    try server.stop()
  }

  @Test func killedDownloadContinues() throws {
    let (store, key) = try published("head -c 48000000 /dev/zero >zeros; echo small >a")
    let contents = try #require(try store.drive("info", "drive", "--json").records[0]["contentKey"]?.string)
    let copy = store.folder.file("copy")
    func count() -> UInt64 {
      let other = try? Corestore(directory: copy, options: StoreOptions(isReadOnly: true))
      return (try? other?.get(id: contents, isReadOnly: true).contiguousLength) ?? 0
    }
    var server = try DriveServer(store, "drive")
    let download = ["get", key, "--store", "copy", "--output", "out", "--peer"]
    let process = try store.command("hc-drive", download + [server.peer]).start()
    while count() == 0 { usleep(2_000) }
    process.signal(SIGKILL)
    _ = try process.finish()
    try server.stop()
    // From now on, the server lacks the blocks that have arrived, so that none can be fetched again.
    let arrived = count()
    #expect(arrived > 0 && arrived < 734)
    #expect(try store.log("clear", contents, "0..\(arrived)").status == 0)
    server = try DriveServer(store, "drive")
    let result = try store.run("hc-drive", download + [server.peer])
    #expect(result.status == 0 && result.lines == ["+ /a", "+ /zeros"], "\(result.messages)")
    #expect(try store.shell("diff -r source out").status == 0)
    // Without a peer, everything is there.
    try server.stop()
    #expect(try store.drive("verify", key, "--store", "copy").text == "2 files checked, all valid\n")
  }

  @Test func partOfAFileNeedsFewBlocks() throws {
    let (store, key) = try published("seq 500000 >numbers; echo small >a")
    let server = try DriveServer(store)
    for (range, text) in [("1999997..2000004", "301587\n"), ("-7..", "500000\n")] {
      let result = try store.drive("cat", key, "numbers", "-r", range, "--store", "copy", "--peer", server.peer)
      #expect(result.text == text, "\(result.messages)")
    }
    #expect(try store.log("verify", "--json", "--store", "copy").records.map { $0["blocks"] }.contains(2))
    // A peer that has only a part says so, and the files that it has arrive.
    let part = try DriveServer(store, "--store", "copy")
    let result = try store.drive("get", key, "--store", "third", "--output", "out", "--peer", part.peer)
    #expect(result.status == 1 && result.messages.contains("2 of 2 files are not complete here"), "\(result.messages)")
    try part.stop()
    try server.stop()
  }

  @Test func peerNeedsOnlyTheNewestListOfFiles() throws {
    let (store, key) = try published("echo old >a; echo same >b")
    _ = try store.shell("echo new >source/a")
    #expect(try store.drive("import", "source", "drive").lines == ["~ /a"])
    // Block 1 is the first entry of /a. A JavaScript peer that has joined since does not have it.
    #expect(try store.log("clear", key, "1..2").status == 0)
    let server = try DriveServer(store)
    let copy = ["get", key, "--store", "copy", "--peer", server.peer, "--output", "out"]
    let result = try store.run("hc-drive", copy)
    #expect(result.status == 0 && result.lines == ["+ /a", "+ /b"], "\(result.messages)")
    #expect(try store.shell("diff -r source out").status == 0)
    let earlier = try store.run("hc-drive", copy + ["--at", "3"])
    #expect(earlier.status == 1 && earlier.messages.contains("is not complete here"), "\(earlier.messages)")
    try server.stop()
  }

  @Test func contentsFollowAWriterWhoWentBack() throws {
    let (store, key) = try published("echo first >a")
    _ = try store.shell("echo old >source/b; echo more >source/c")
    #expect(try store.drive("import", "source", "drive").lines == ["+ /b", "+ /c"])
    func get() throws -> Command.Result {
      let server = try DriveServer(store)
      let result = try store.drive(
        "get", key, "--store", "copy", "--peer", server.peer, "--output", "out", "--delete")
      try server.stop()
      return result
    }
    #expect(try get().lines == ["+ /a", "+ /b", "+ /c"])
    // The new file takes the block of the old one, and has the same size.
    let contents = try #require(try store.drive("info", "drive", "--json").records[0]["contentKey"]?.string)
    #expect(try store.log("truncate", key, "2").status == 0)
    #expect(try store.log("truncate", contents, "1").status == 0)
    #expect(try store.run("hc-drive", ["put", "drive", "b"], input: Array("new\n".utf8)).status == 0)
    let result = try get()
    #expect(result.status == 0 && result.lines == ["- /c", "~ /b"], "\(result.messages)")
    #expect(try store.shell("cat out/a out/b").text == "first\nnew\n")
  }

  @Test func entryLeadsToItsFiles() throws {
    let (store, key) = try published("echo tiny >a")
    let hidden = try #require(try store.drive("create", "hidden").lines.first)
    #expect(try store.drive("put", "hidden", "b", "source/a").status == 0)
    #expect(try store.run("registry-admin", ["init"]).status == 0)
    let node = try DriveServer(store, "--drives", program: ["rpc-serve"])
    for entry in [
      #"{"name":"m1","type":"t","driveKey":"\#(key)"}"#, #"{"name":"m2","type":"t","driveKey":"\#(node.key)"}"#,
    ] {
      let result = try store.run("rpc-call", ["--server", node.peer, "put-entry", entry])
      #expect(result.status == 0, "\(result.messages)")
    }
    #expect(try store.drive("cat", "model:m1", "a").text == "tiny\n")
    for (arguments, status, text) in [
      (["cat", "model:m1", "a"], 0, "tiny\n"),
      (["cat", "model:m3", "a"], 1, "the registry has no entry m3"),
      // The entry names a drive that the node does not have, or the drive has no entry.
      (["--timeout", "1s", "ls", "model:m2"], 1, "no peer has or shares it"),
      (["--timeout", "1s", "ls", hidden], 1, "no peer has or shares it"),
    ] as [([String], Int32, String)] {
      let result = try store.run("hc-drive", arguments + ["--store", "copy", "--peer", node.peer])
      #expect(result.status == status && (result.text + result.messages).contains(text), "\(result.messages)")
    }
    try node.stop()
    // The store is not a node of the registry, but has the drive.
    let server = try DriveServer(store)
    let result = try store.drive("ls", "model:m1", "--store", "copy", "--peer", server.peer)
    #expect(result.status == 3 && result.messages.contains("--peer must name a node"), "\(result.messages)")
    try server.stop()
  }

  /// Caches of models keep each version as a folder of links.
  @Test func linksOutOfTheFolderAreNamedOrFollowed() throws {
    let (store, _) = try published("mkdir ../blobs; echo weights >../blobs/1; ln -s ../blobs/1 model")
    #expect(try store.drive("import", "source", "drive").messages.contains("the link /model leads out of the drive"))
    #expect(try store.drive("import", "--dereference", "source", "drive").lines == ["~ /model"])
    #expect(try store.drive("cat", "drive", "model").text == "weights\n")
    for (target, status) in [(".", 2), ("nothing", 7), ("../store/secrets/seed", 5), ("../store/secrets", 5)] {
      _ = try store.shell("ln -sfn \(target) source/link")
      #expect(try store.drive("import", "--dereference", "source", "drive").status == status, "\(target)")
    }
  }

  @Test(arguments: [
    (".cache", ["- /.cache/a", "- /sub/.cache"]), ("./.cache/", ["- /.cache/a"]), ("*.lock", ["- /sub/b.lock"]),
    ("sub/*.lock", ["- /sub/b.lock"]), ("/b.lock", []),
  ])
  func excludedFilesAreLeftOut(pattern: String, removed: [String]) throws {
    let (store, _) = try published("mkdir .cache sub; touch .cache/a sub/.cache sub/b.lock c")
    #expect(try store.drive("import", "--delete", "--exclude", pattern, "source", "drive").lines == removed)
  }
}
