extension Row {
  /// A file of 1 GiB from the system's cache, fetched with curl.
  static let hub = [
    download("hub-get", clientCount: 1), download("hub-get-8", clientCount: 8),
    Row(
      name: "hub-memory", title: "memory of rpc-serve after 8 downloads at once", unit: .megabytes, aim: .figure(200),
      limit: "the same before them"
    ) { workspace in
      let servers = try FileServers(workspace)
      let before = try servers.node.program.residentMegabytes()
      return Pair(
        ours: {
          _ = try servers.fetch(servers.ours, clientCount: 8)
          return .quantity(try servers.node.program.megabytes("VmHWM:"))
        }, limit: { .quantity(before) })
    },
  ]

  /// The same through a node, from an upstream that sends 1 Gbit/s.
  static let mirror = [
    firstDownload("mirror-first", clientCount: 1), firstDownload("mirror-first-20", clientCount: 20),
    Row(
      name: "mirror-kept", title: "a file that was fetched from an upstream", unit: .gigabytesPerSecond,
      aim: .share(0.9),
      limit: "an own one"
    ) { workspace in
      let servers = try FileServers(workspace)
      let address = try servers.mirrored()
      return Pair(
        ours: { try servers.fetch(address, clientCount: 1) }, limit: { try servers.fetch(servers.ours, clientCount: 1) }
      )
    },
    Row(
      name: "mirror-memory", title: "memory of rpc-serve after it has fetched 1 GiB", unit: .megabytes,
      aim: .share(0.8),
      limit: "the same for 256 MiB"
    ) { workspace in
      let peaks = try [1024, 256].map { megabytes in
        let servers = try FileServers(workspace, megabytes: megabytes)
        _ = try servers.mirrored()
        return try servers.node.program.megabytes("VmHWM:")
      }
      return Pair(ours: { .quantity(peaks[0]) }, limit: { .quantity(peaks[1]) })
    },
  ]

  /// The rate is that of one client. A second request to the upstream fails the row.
  private static func firstDownload(_ name: String, clientCount: Int) -> Row {
    Row(
      name: name, title: "the first download through a node, \(clientCount) at once", unit: .gigabytesPerSecond,
      aim: clientCount == 1 ? .share(0.8) : .none, limit: "one straight from the upstream"
    ) { workspace in
      let servers = try FileServers(workspace, megabytes: 512)
      return Pair(
        ours: { try servers.fetchThrough(clientCount: clientCount) },
        limit: { try servers.fetch(servers.upstream + "/straight/resolve/main/file", clientCount: 1) })
    }
  }

  private static func download(_ name: String, clientCount: Int) -> Row {
    Row(
      name: name, title: "a model's file over HTTP, \(clientCount) at once", unit: .gigabytesPerSecond,
      aim: .share(0.7),
      limit: "nginx with sendfile"
    ) { workspace in
      let servers = try FileServers(workspace)
      return Pair(
        ours: { try servers.fetch(servers.ours, clientCount: clientCount) },
        limit: { try servers.fetch(servers.nginx, clientCount: clientCount) })
    }
  }
}
