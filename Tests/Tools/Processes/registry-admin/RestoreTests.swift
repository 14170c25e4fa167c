import Glibc
import TestSupport
import Testing

/// What remains when `registry-admin restore` is killed, or the disk is full.
@Suite struct RestoreTests {
  private let store = Store()
  private let file: String

  init() throws {
    _ = try store.founded()
    file = store.folder.file("node.backup")
    #expect(try store.admin("backup", file).status == 0)
  }

  private func restore(_ target: String) throws -> Command.Result {
    try store.run("registry-admin", ["restore", "--store", target, file])
  }

  /// Temporary files in the store and next to it.
  private func leftovers(_ folder: String) throws -> [String] {
    try Command("find", [folder, "-name", ".*.restoring-*", "-o", "-name", ".hypertools-*"]).run().lines
  }

  @Test func leftoversOfAKilledRestoreAreReportedAndRemoved() throws {
    let waiting = store.folder.file("waiting")
    mkdir(waiting, 0o700)
    let trial = try store.command("registry-admin", ["restore", "--store", store.folder.file("trial"), file])
    for (number, moment) in try trial.moments(15).enumerated() {
      let target = number % 2 == 0 ? store.folder.file("restored") : waiting
      try store.command("registry-admin", ["restore", "--store", target, file]).runKilled(after: moment)
      let left = try leftovers(store.folder.path)
      if access(target + "/store.db", F_OK) != 0 {
        if !left.isEmpty {
          #expect(try store.admin("doctor", "--store", target).text.contains("was left by a `restore` that was killed"))
        }
        let again = try restore(target)
        #expect(again.status == 0, "after \(moment): \(again.messages)")
        #expect(try leftovers(store.folder.path).isEmpty)
      }
      #expect(try store.admin("doctor", "--quick", "--store", target).status == 0)
      _ = try Command("rm", ["-r", target]).run()
      mkdir(waiting, 0o700)
    }
  }

  /// The message names the full disk. One that is too small only for the temporary copy is no obstacle.
  @Test(.enabled(if: Store.mount != nil, "mounting needs root or user name spaces"))
  func fullDiskIsNamed() throws {
    let small = store.folder.file("small")
    mkdir(small, 0o700)
    let script = """
      mount -t tmpfs -o size=40k none '\(small)' || exit
      registry-admin backup '\(small)/node.backup' 2>&1; echo $?
      TMPDIR='\(small)' registry-admin backup - 2>&1 >/dev/null; echo $?
      registry-admin restore --store '\(small)/new' --dry-run '\(file)' 2>&1; echo $?
      cat /dev/zero >'\(small)/filler' 2>/dev/null
      registry-admin backup '\(small)/second.backup' 2>&1; echo $?
      ls -A '\(small)' | xargs
      """
    try store.folder.write("script", Array(script.utf8))
    let result = try store.shell("\(Store.mount!) bash script")
    let errors = result.lines.filter { $0.contains("error: ") }
    #expect(
      errors.count == 2 && errors.allSatisfy { $0.contains(small) && $0.contains(": no space left on device") },
      "\(result.text)")
    #expect(result.lines.filter { Int($0) != nil } == ["0", "0", "7", "7"], "\(result.text)")
    #expect(result.lines.last == "filler node.backup")
  }
}
