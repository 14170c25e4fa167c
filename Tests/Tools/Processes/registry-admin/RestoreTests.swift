import Glibc
import JSON
import TestSupport
import Testing

/// Where `registry-admin restore` creates a store, with which permissions, and what remains when it is killed.
@Suite(.timeLimit(.minutes(3))) struct RestoreTests {
  private let store = Store()
  private let file: String

  init() throws {
    _ = try store.founded()
    file = store.folder.file("node.backup")
    #expect(try store.admin("backup", file).status == 0)
  }

  private func restore(_ target: String, _ arguments: String...) throws -> Command.Result {
    try store.run("registry-admin", ["restore", "--store", target, file] + arguments)
  }

  private func mode(_ path: String) -> mode_t {
    var info = stat()
    return stat(path, &info) == 0 ? info.st_mode & 0o7777 : 0
  }

  /// Temporary files in the store and next to it.
  private func leftovers(_ folder: String) throws -> [String] {
    try Command("find", [folder, "-name", ".*.restoring-*", "-o", "-name", ".hypertools-*"]).run().lines
  }

  @Test func dryRunPredictsTheRestore() throws {
    try store.folder.write("a file", [1])
    let places: [(String, Int32)] = [
      ("new", 0), ("some/folders/above/it", 0), ("a file", 5), ("a file/below", 7), ("store", 5),
      ("store/no/such", 7),
    ]
    for (place, status) in places {
      let path = store.folder.file(place)
      let dry = try restore(path, "--dry-run")
      #expect(dry.status == status, "\(place): \(dry.messages)")
      #expect(dry.text.contains("the archive is sound") == (status == 0))
      #expect(status != 0 || access(path, F_OK) != 0)
      #expect(access(store.folder.file("some"), F_OK) != 0)
      #expect(try leftovers(store.folder.path).isEmpty)
      let real = try restore(path)
      #expect(real.status == status, "\(place): \(real.messages)")
      if place.hasPrefix("some") { _ = try Command("rm", ["-r", store.folder.file("some")]).run() }
    }
  }

  @Test(arguments: ["000", "022", "077"]) func restoredStoreIsPrivate(umask: String) throws {
    let (new, waiting) = (store.folder.file("new"), store.folder.file("waiting"))
    mkdir(waiting, 0o755)
    var before = stat()
    _ = stat(waiting, &before)
    for target in [new, waiting] {
      let result = try store.shell("umask \(umask); registry-admin restore --store '\(target)' '\(file)'")
      #expect(result.status == 0, "\(result.messages)")
      #expect(mode(target) == 0o700 && mode(target + "/store.db") == 0o600 && mode(target + "/secrets") == 0o700)
      #expect(mode(target + "/secrets/seed") == 0o600)
      #expect(try store.admin("doctor", "--quick", "--store", target).status == 0)
    }
    // An existing empty folder, such as a mount point, is kept.
    var after = stat()
    #expect(stat(waiting, &after) == 0 && after.st_ino == before.st_ino)
  }

  @Test func leftoversOfAKilledRestoreAreReportedAndRemoved() throws {
    let waiting = store.folder.file("waiting")
    mkdir(waiting, 0o700)
    var wereLeft = 0
    for (number, microseconds) in stride(from: 0 as UInt32, to: 60_000, by: 4000).enumerated() {
      let target = number % 2 == 0 ? store.folder.file("restored") : waiting
      let process = try store.command("registry-admin", ["restore", "--store", target, file]).start()
      usleep(microseconds)
      process.signal(SIGKILL)
      _ = try process.finish()
      let left = try leftovers(store.folder.path)
      if access(target + "/store.db", F_OK) != 0 {
        if !left.isEmpty {
          wereLeft += 1
          #expect(try store.admin("doctor", "--store", target).text.contains("was left by a `restore` that was killed"))
        }
        let again = try restore(target)
        #expect(again.status == 0, "after \(microseconds) µs: \(again.messages)")
        #expect(try leftovers(store.folder.path).isEmpty)
      }
      #expect(try store.admin("doctor", "--quick", "--store", target).status == 0)
      _ = try Command("rm", ["-r", target]).run()
      mkdir(waiting, 0o700)
    }
    // On a fast machine, the kills above may leave nothing, so create a leftover here.
    mkdir(store.folder.file(".restored.restoring-aB3dEf"), 0o700)
    #expect(try store.admin("doctor", "--store", store.folder.file("restored")).text.contains("restoring-aB3dEf"))
    #expect(try restore(store.folder.file("restored")).status == 0)
    #expect(try leftovers(store.folder.path).isEmpty)
  }

  @Test func restoreReportsTheNewServerKey() throws {
    let old = try #require(try JSON(parsing: store.admin("status", "--json").output)["rpcKey"]?.string)
    let result = try restore(store.folder.file("restored"), "--json")
    let new = try #require(try JSON(parsing: result.output)["rpcKey"]?.string)
    #expect(result.messages.contains("the server's key has changed from \(old) to \(new)"), "\(result.messages)")
  }

  @Test func restoreReportsTheSameKeysAsInit() throws {
    let target = store.folder.file("restored")
    let made = try JSON(parsing: store.admin("init", "--json").output)
    for arguments in [["--dry-run"], []] {
      let result = try JSON(
        parsing: store.run("registry-admin", ["restore", "--json", "--store", target, file] + arguments).output)
      for (name, value) in try #require(made.object) {
        let found = try #require(result[name], "\(name) is missing")
        let isMadeAnew = ["localKey", "rpcKey"].contains(name)
        if isMadeAnew { #expect(found.isNull != arguments.isEmpty && found != value) }
        if ["baseKey", "viewKey"].contains(name) { #expect(found == value) }
      }
      #expect(result["isIndexer"] == false && result["isRecovering"] == false)
      #expect(result["restored"] == .bool(arguments.isEmpty))
    }
    // A backup of a store without a registry.
    let logs = try Store.withLog(["one"])
    let plain = logs.folder.file("logs.backup")
    #expect(try logs.admin("backup", plain).status == 0)
    let result = try JSON(parsing: store.admin("restore", "--json", "--dry-run", "--store", target + "2", plain).output)
    #expect(result["baseKey"]?.isNull == true && result["isIndexer"]?.isNull == true)
  }

  /// The message names the full disk, even if it is the one with the temporary snapshot.
  @Test func fullDiskIsNamed() throws {
    let small = store.folder.file("small")
    mkdir(small, 0o700)
    let script = """
      mount -t tmpfs -o size=40k none '\(small)' || exit 99
      registry-admin backup '\(small)/node.backup' 2>&1; echo $?
      TMPDIR='\(small)' registry-admin backup - 2>&1 >/dev/null; echo $?
      registry-admin restore --store '\(small)/new' --dry-run '\(file)' 2>&1; echo $?
      ls -A '\(small)'
      """
    let result = try Command(
      "unshare", ["--mount", "--map-root-user", "bash", "-c", script],
      environment: ["HYPERTOOLS_STORE": store.path, "PATH": "\(Command.toolFolder):/usr/sbin:/usr/bin:/sbin:/bin"]
    ).run()
    // Skip the test where users may not mount file systems.
    guard ![1, 99].contains(result.status) else { return }
    let errors = result.lines.filter { $0.contains("error: ") }
    #expect(
      errors.count == 3 && errors.allSatisfy { $0.contains("\(small): no space left on device") }, "\(result.text)")
    #expect(result.lines.filter { $0 == "7" }.count == 3 && result.lines.last == "7")
  }
}
