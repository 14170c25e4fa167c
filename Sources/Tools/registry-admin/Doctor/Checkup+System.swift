import CSQLite
import CSodium
import Corestore
import Glibc
import RegistryNode
import ToolKit
import Transport

extension Checkup {
  // MARK: Programs

  /// The versions of this program and its libraries, and whether the system has what it needs.
  static var programs: [Finding] {
    var findings: [Finding] = [
      .ok(
        "versions",
        "registry-admin \(Version.current), SQLite \(String(cString: sqlite3_libversion())), libsodium \(String(cString: sodium_version_string()))"
      )
    ]
    findings.append(
      System.sibling("rpc-serve") != nil || Self.isOnPath("rpc-serve")
        ? .ok("programs", "rpc-serve was found")
        : .warn(
          "programs", "rpc-serve is neither in the folder of registry-admin nor on the PATH",
          hint: "install rpc-serve, which registry-admin needs to run a node"))
    do {
      _ = try Settings()
      findings.append(.ok("settings", "the configuration can be read"))
    } catch {
      findings.append(.fail("settings", error))
    }
    var limit = rlimit()
    if getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 {
      let text = limit.rlim_cur == rlim_t.max ? "no limit on open files" : "\(limit.rlim_cur) files may be open at once"
      findings.append(
        limit.rlim_cur < 256
          ? .warn("limits", text, hint: "raise the limit with `ulimit -n 1024` before you start the node")
          : .ok("limits", text))
    }
    return findings
  }

  // MARK: Folder

  /// Whether this user owns the store's folder, and whether its file system suits a store.
  var folder: [Finding] {
    var info = stat()
    guard stat(directory, &info) == 0 else {
      return [
        .fail(
          "folder",
          ToolError.system("cannot open \(directory)", errno, hint: "\(here: "registry-admin init") makes a store"))
      ]
    }
    var findings: [Finding] = []
    // The top of a volume belongs to root, whoever uses it.
    if info.st_uid == 0 { stat(directory + "/secrets", &info) }
    if info.st_uid != geteuid() {
      findings.append(
        .warn(
          "folder", "\(directory) belongs to user \(info.st_uid), but this command runs as user \(geteuid())",
          hint: "run the tools as the node's user; otherwise they may create files that the node cannot use"))
    }
    if access(directory, W_OK) != 0 {
      findings.append(
        .fail(
          "folder", .localIO, "\(directory) cannot be written by this user",
          hint: "check the folder's permissions and mount options; this user can at most read the store"))
    }
    if let name = Self.fileSystem(of: Setup.absolute(directory)), Self.networkFileSystems.contains(name) {
      findings.append(
        .warn(
          "folder", "\(directory) is on a network file system (\(name))",
          hint: "put the store on a local disk: locks may not work on a network "
            + "file system, and machines cannot share a store"))
    }
    return findings.isEmpty ? [.ok("folder", Setup.absolute(directory))] : findings
  }

  /// File systems on which locks and shared memory do not work across machines.
  private static let networkFileSystems: Set<String> = [
    "nfs", "nfs4", "cifs", "smb3", "smbfs", "afs", "ceph", "glusterfs", "9p", "fuse.sshfs", "fuse.rclone",
  ]

  /// The type of the file system that holds a path, according to the kernel's mount table.
  private static func fileSystem(of path: String) -> String? {
    guard let bytes = try? SpecificationFolder.bytes("/proc/self/mounts") else { return nil }
    var found: (length: Int, type: String)?
    for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") {
      let words = line.split(separator: " ")
      guard words.count > 2 else { continue }
      let point = words[1] == "/" ? "/" : words[1] + "/"
      // If several file systems are mounted on the same point, only the last one is visible.
      if (path + "/").hasPrefix(point), point.count >= found?.length ?? 0 { found = (point.count, String(words[2])) }
    }
    return found?.type
  }

  var lock: Finding {
    guard let holder = NodeLock.holder(directory: directory) else { return .ok("node", "no node is running") }
    return .ok("node", "a node is running, process \(holder)")
  }

  // MARK: Secrets

  var secretFiles: [Finding] {
    let folder = directory + "/secrets"
    guard let names = Folder.names(in: folder) else {
      return [
        .warn(
          "secrets", "\(folder) cannot be read",
          hint: "restore the store's secrets folder: without the secrets, the node cannot write to its own logs")
      ]
    }
    let findings = [Self.mode(of: folder, 0o700)] + names.sorted().map { Self.mode(of: "\(folder)/\($0)", 0o600) }
    let bad = findings.compactMap(\.self)
    return bad.isEmpty
      ? [.ok("secrets", "only the store's owner can read its secrets (files checked: \(names.count))")] : bad
  }

  private static func mode(of path: String, _ wanted: mode_t) -> Finding? {
    var info = stat()
    guard stat(path, &info) == 0 else { return .warn("secrets", "\(path) cannot be examined") }
    let mode = info.st_mode & 0o777
    guard SecretFile.exposure(info) != 0 else { return nil }
    return .warn(
      "secrets", "\(path) has mode \(String(mode, radix: 8)): others can read it",
      command: "chmod \(String(wanted, radix: 8)) \(SafeText.word(path))")
  }

  private static func isOnPath(_ name: String) -> Bool {
    System.environment("PATH")?.split(separator: ":").contains { access("\($0)/\(name)", X_OK) == 0 } == true
  }
}
