import Glibc
import JSON
import TestSupport
import Testing

/// Mistakes of operators from which the tools protect a store.
@Suite struct StoreSafetyTests {
  private func registry() throws -> Store {
    let store = try Store.withLog(["one", "two"])
    #expect(try store.admin("init").status == 0)
    // A second store, which the commands below do not use.
    #expect(try store.run("hc-log", ["create", "-s", store.folder.file("other"), "log"]).status == 0)
    return store
  }

  // MARK: Output

  /// No output may replace a file of a store, whatever path leads to it.
  @Test func outputNeverReplacesAStoreFile() throws {
    let store = try registry()
    _ = try store.shell(
      """
      ln -s store/store.db link; ln store/store.db hard; ln store/secrets/seed seed; ln -s store folder
      ln other/store.db foreign; ln -s folder/secrets/seed long
      """)
    let before = try store.shell("cat {store,other}/{store.db,secrets/seed} | sha256sum").text
    let names = [
      "store/store.db", "./store/../store/store.db", store.database, "folder/store.db", "link", "hard", "seed", "long",
      "store/store.db-wal", "store/store.db-shm", "store/store.db-journal", "store/notify", "store/node.lock",
      "store/node.status", "store/secrets/seed", "other/store.db", "other/notify", "other/secrets/seed", "foreign",
    ]
    for name in names {
      for command in [["registry-admin", "backup", name], ["hc-log", "export", "--output", name]] {
        let result = try store.run(command[0], Array(command[1...]))
        #expect(result.status == 5, "\(command): \(result.messages)")
        #expect(result.messages.contains("hint: "), "\(result.messages)")
      }
    }
    for name in ["store/store.db", "hard", "other/store.db", "store/secrets/seed"] {
      #expect(try store.shell("hc-log cat events >>\(name)").status == 5, "\(name)")
    }
    #expect(try store.shell("cat {store,other}/{store.db,secrets/seed} | sha256sum").text == before)
    for name in ["store/node.status", "store/store.db-journal"] {
      #expect(try store.run("rpc-serve", ["--listen", "unix:\(name)"]).status == 5)
      #expect(access(store.folder.file(name), F_OK) != 0)
    }
    // Other files in the store's folder belong to the user.
    #expect(try store.admin("backup", "store/my.backup").status == 0)
    #expect(try store.admin("backup", "store.db").status == 0)
    #expect(try store.admin("backup", "store.db").status == 0)
    #expect(try store.log("verify").status == 0)
  }

  @Test func outputNeverReplacesTheInput() throws {
    let store = try registry()
    let result = try store.shell(
      """
      hc-log export -o a; cp a b; ln b c
      hc-log cat --archive b events >>b; echo $?
      hc-log cat --archive b events >>c; echo $?
      hc-log import <b >>b; echo $?
      ab-linearize read --archive b --checkpoint c; echo $?
      ab-linearize read --input events --checkpoint store/store.db; echo $?
      cmp a b && seq 9 >in
      hc-log append events --acks in >>in; echo $?
      hc-log append events --acks <in >>in; echo $?
      hc-log append --json events <in >/dev/null; echo $?
      mkdir spec; cp in spec/schema.json; registry-admin schema build spec --from spec/schema.json; wc -l <in
      """)
    #expect(result.lines == ["5", "5", "5", "5", "5", "5", "5", "0", "9"], "\(result.text)\(result.messages)")
    #expect(try store.log("verify").status == 0)
  }

  @Test func newFilesGetTheRightPermissions() throws {
    let store = try registry()
    let result = try store.shell(
      """
      umask 022; registry-admin backup new >/dev/null; hc-log export -o archive
      touch shared; chmod 640 shared
      registry-admin backup shared >/dev/null; stat -c %a new archive shared
      registry-admin backup --with-secrets shared >/dev/null; stat -c %a shared
      umask 077; hc-log export -o mine; stat -c %a mine store store/store.db
      registry-admin restore -s restored new >/dev/null 2>&1; stat -c %a restored restored/store.db restored/secrets
      """)
    #expect(
      result.lines == ["600", "644", "640", "600", "600", "700", "600", "700", "600", "700"], "\(result.messages)")
  }

  // MARK: Copies

  @Test func copyIsRefusedUntilItIsAdopted() throws {
    let store = try registry()
    let copy = store.folder.file("copy")
    _ = try store.shell("cp -r store copy")
    for (tool, arguments) in [
      ("hc-log", ["append", "events"]), ("hc-log", ["create", "more"]), ("hc-log", ["truncate", "events", "0"]),
      ("registry-admin", ["init"]), ("rpc-serve", ["--listen", "unix:sock"]),
      ("ab-linearize", ["append", "--create", "--local-input", "more", "x"]),
    ] {
      let result = try store.run(tool, arguments, environment: ["HYPERTOOLS_STORE": copy])
      #expect(result.status == 5, "\(tool) \(arguments): \(result.messages)")
      #expect(result.messages.contains("copy of the store \(store.path)"), "\(result.messages)")
      #expect(result.messages.contains("registry-admin restore") && result.messages.contains("registry-admin adopt"))
    }
    #expect(try store.run("hc-log", ["cat", "-s", copy, "events"]).text == "one\ntwo\n")
    #expect(try store.admin("status", "-s", copy).status == 0)
    let examined = try store.admin("doctor", "--quick", "-s", copy)
    #expect(examined.status == 5 && examined.text.contains("copy of the store"), "\(examined.text)")

    let early = try store.admin("adopt", "-s", copy)
    #expect(early.status == 5 && early.messages.contains("--force"), "\(early.messages)")
    _ = try store.shell("rm -r store")
    let dry = try store.admin("adopt", "-s", copy, "--dry-run", "--json")
    #expect(try JSON(parsing: dry.output)["adopted"] == false)
    #expect(try store.run("hc-log", ["append", "-s", copy, "events"]).status == 5)
    #expect(try store.admin("adopt", "-s", copy).status == 0)
    #expect(try store.run("hc-log", ["append", "-s", copy, "events"], input: [65, 10]).status == 0)
    #expect(try store.admin("doctor", "--quick", "-s", copy).status == 0)
    let again = try store.admin("adopt", "-s", copy)
    #expect(again.status == 0 && again.text.contains("is not a copy"))
  }

  // MARK: A lost database

  @Test func lostDatabaseIsNotReplacedSilently() throws {
    let store = try registry()
    let key = try store.log("info", "events", "--json").records.first?["key"]?.string ?? ""
    _ = try store.shell("rm store/store.db*")
    for result in [try store.admin("status"), try store.log("ls"), try store.run("rpc-serve", [])] {
      #expect(result.status == 7 && result.messages.contains("is lost, but its secrets are there"))
      #expect(result.messages.contains("registry-admin restore") && result.messages.contains("registry-admin init"))
    }
    let made = try store.admin("init")
    #expect(made.status == 0 && made.text.contains("I may have written before"), "\(made.text)")
    #expect(made.messages.contains("new registry in a new folder"))
    #expect(try JSON(parsing: store.admin("init", "--json").output)["isRecovering"] == true)
    let status = try JSON(parsing: store.admin("status", "--json").output)
    #expect(status["writable"] == false && status["waits"]?.array?.map { $0["reason"] } == ["recovery"])
    #expect(try store.admin("status").text.contains("new registry in a new folder"))
    #expect(try store.admin("add-writer", strangerKey).status == 3)

    // The same protects every log with a name.
    for command in [["hc-log", "create", "events"], ["ab-linearize", "append", "--create", "--input", "events", "x"]] {
      let refused = try store.run(command[0], Array(command[1...]))
      #expect(refused.status == 5 && refused.messages.contains("may have been written before"), "\(refused.messages)")
      #expect(refused.messages.contains(key) && refused.messages.contains("--force"), "\(refused.messages)")
    }
    #expect(try store.run("ab-linearize", ["follow", "--once", "--init", "--namespace", "x"]).status == 5)
    #expect(try store.log("create", "--force", "events").text == key + "\n")
    #expect(try store.log("append", "events", input: [65, 10]).status == 0)
  }

  @Test func relativeBaseFoldersAreIgnored() throws {
    let store = Store()
    for name in ["XDG_DATA_HOME", "XDG_CONFIG_HOME"] {
      let made = try store.run(
        "hc-log", ["create", name], environment: ["HYPERTOOLS_STORE": "", name: "relative"])
      #expect(made.status == 0, "\(made.messages)")
    }
    #expect(access(store.folder.file(".local/share/hypertools/store.db"), F_OK) == 0)
    #expect(access(store.folder.file("relative"), F_OK) != 0)
  }
}
