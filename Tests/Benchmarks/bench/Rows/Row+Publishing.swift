import Glibc

extension Row {
  /// A version on its way to three nodes. Each round has new nodes, which have none of the files.
  static let publishing = [
    Row(
      name: "publish", title: "hc-drive publish of 1 GiB at one of 3 nodes", unit: .gigabytesPerSecond,
      aim: .share(1 / 1.5), limit: "rsync to two folders at once over loopback, and `sync`"
    ) { workspace in
      let (files, server) = (try ModelFiles(workspace, megabytes: 1024), try RsyncServer(workspace))
      return Pair(
        ours: { try publish(files, workspace) { _, program in while !program.hasEnded { usleep(1_000) } } },
        limit: { try server.copyTwice(files) })
    },
    Row(
      name: "publish-put", title: "3 processes, put acknowledged meanwhile, median", unit: .milliseconds,
      aim: .share(1 / 3), limit: "the same while nothing is published"
    ) { workspace in
      let (files, idle) = (try ModelFiles(workspace, megabytes: 1024), try RegistryCluster(workspace))
      return Pair(
        ours: {
          var times: [Double] = []
          _ = try publish(files, workspace) { cluster, program in
            repeat { times += try cluster.puts(1).acknowledged } while !program.hasEnded
          }
          return .quantity(median(times))
        }, limit: { .quantity(median(try idle.puts(100).acknowledged)) })
    },
  ]

  /// - Parameter meanwhile: returns when the program has ended.
  private static func publish(
    _ files: ModelFiles, _ workspace: Workspace, meanwhile: (RegistryCluster, Program) throws -> Void
  ) throws -> Sample {
    var cluster = Optional(try RegistryCluster(workspace, options: ["--drives"]))
    let (stores, errors) = (cluster!.stores, workspace.fresh("errors"))
    defer {
      cluster = nil
      stores.forEach(workspace.drop)
      sync()
    }
    let start = now()
    let program = try Program(
      workspace.tools + "/hc-drive", ["publish", "--store", stores[0], files.folder, "bench/model"], errors: errors)
    try meanwhile(cluster!, program)
    guard program.wait() == 0 else { throw BenchError(try readText(errors)) }
    return Sample(operations: files.gigabytes, seconds: now() - start)
  }
}

/// The daemon of rsync on the loopback, which costs less than rsync through ssh.
private final class RsyncServer {
  private let workspace: Workspace
  private let folder: String
  private let port: UInt16
  private let program: RunningProgram

  init(_ workspace: Workspace) throws {
    (self.workspace, folder, port) = (workspace, workspace.fresh("rsync"), try EtcdCluster.freePort())
    let (settings, log) = (workspace.fresh("rsyncd.conf"), workspace.fresh("rsyncd.log"))
    let lines = "use chroot = no\\n[to]\\npath = \(folder)\\nread only = no\\nuid = \(getuid())\\ngid = \(getgid())\\n"
    let command = """
      mkdir '\(folder)'; printf '\(lines)' >'\(settings)'
      exec rsync --daemon --no-detach --address 127.0.0.1 --port \(port) --config '\(settings)' --log-file '\(log)' <&-
      """
    program = try RunningProgram("/bin/sh", ["-c", command], errors: log)
    try program.wait(until: "listening", in: log)
  }

  func copyTwice(_ files: ModelFiles) throws -> Sample {
    defer {
      for name in ["a", "b"] { workspace.drop("\(folder)/\(name)") }
      sync()
    }
    let start = now()
    let copies = try ["a", "b"].map { name in
      try Program("/bin/sh", ["-c", "exec rsync -r '\(files.folder)/' rsync://127.0.0.1:\(port)/to/\(name)"])
    }
    guard copies.map({ $0.wait() }) == [0, 0] else { throw BenchError("rsync failed") }
    sync()
    return Sample(operations: files.gigabytes, seconds: now() - start)
  }
}
