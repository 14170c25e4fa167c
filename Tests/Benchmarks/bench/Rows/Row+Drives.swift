import Glibc

extension Row {
  /// A model's files, which lie on the disk once: from the start of the program to its end.
  static let drives = [
    Row(
      name: "drive-import", title: "hc-drive import --in-place, files of 256 MB", unit: .gigabytesPerSecond,
      aim: .share(0.7), limit: "read, and BLAKE2b"
    ) { workspace in
      let files = try ModelFiles(workspace)
      return Pair(ours: { try files.importing().sample }, limit: { files.read(decrypting: false) })
    },
    Row(
      name: "drive-get", title: "hc-drive get --in-place over Noise/TCP, two processes", unit: .gigabytesPerSecond,
      aim: .share(0.7), limit: "read, XChaCha20-Poly1305 and BLAKE2b"
    ) { workspace in
      let files = try ModelFiles(workspace)
      let server = try DriveServer(workspace, files)
      return Pair(
        ours: { try withExtendedLifetime(server) { try files.getting(from: server).sample } },
        limit: { files.read(decrypting: true) })
    },
    Row(
      name: "drive-memory", title: "memory of hc-drive get --in-place", unit: .megabytes, aim: .figure(100),
      limit: "`sleep`"
    ) { workspace in
      let files = try ModelFiles(workspace)
      let server = try DriveServer(workspace, files)
      return Pair(
        ours: { try withExtendedLifetime(server) { .quantity(try files.getting(from: server).megabytes) } },
        limit: {
          let program = try RunningProgram("/bin/sleep", ["10"])
          usleep(100_000)
          return .quantity(try program.program.residentMegabytes())
        })
    },
  ]
}
