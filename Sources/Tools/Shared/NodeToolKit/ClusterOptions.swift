import ArgumentParser
import Glibc
package import NodeServer
import RegistryNode
package import ToolKit
package import Transport
package import TransportToolKit

/// The options with which nodes form a cluster by themselves (docs/reference/cluster-secret.md).
package struct ClusterOptions: ParsableArguments {
  @Option(
    name: .customLong("cluster"),
    help: ArgumentHelp(
      "Form a cluster of these nodes, this one included: HOST[:PORT], separated by commas.", valueName: "nodes"))
  var lists: [String] = []

  @Option(
    name: .customLong("cluster-secret"),
    help: ArgumentHelp("With --cluster: a file with the secret that all its nodes share.", valueName: "file"),
    completion: .file())
  var secretFile: String?

  private static let secretCounts = 32...4_096
  private static let maximumNodeCount = TooManyIndexers.limit

  package init() {}

  init(lists: [String], secretFile: String?) {
    self.lists = lists
    self.secretFile = secretFile
  }

  package var isGiven: Bool { !lists.isEmpty }

  package func validate() throws {
    guard isGiven == (secretFile != nil) else {
      throw ValidationError(isGiven ? "--cluster needs --cluster-secret" : "--cluster-secret needs --cluster")
    }
  }

  /// Checks the secret, which the node then reads again and again. Nil without these options.
  package func read() throws(ToolError) -> NamedCluster? {
    guard let secretFile else { return nil }
    let addresses = try addresses()
    _ = try Self.secret(in: secretFile)
    // Tools in other folders print the path.
    let folder = secretFile.hasPrefix("/") ? nil : getcwd(nil, 0)
    defer { free(folder) }
    let secret = ClusterSecret(path: (folder.map { String(cString: $0) + "/" } ?? "") + secretFile) {
      Result { () throws(ToolError) in try Self.secret(in: secretFile) }.mapError { ClusterSecret.Problem($0.message) }
    }
    return NamedCluster(addresses: addresses, secret: secret)
  }

  private func addresses() throws(ToolError) -> [TransportAddress] {
    var found: [TransportAddress] = []
    for word in lists.flatMap({ $0.lowercased().split { $0 == "," || $0.isWhitespace } }).map({ String($0).withHost }) {
      guard let address = TransportAddress(word) ?? TransportAddress("\(word):\(TransportAddress.standardPort)"),
        case .tcp(let host, 1...) = address, !OwnAddresses.isAny(host), Contact.carries("\(address)")
      else { throw ToolError(.usage, "--cluster expects the HOST or HOST:PORT of each node, not \(word)") }
      guard !found.contains(address) else { throw ToolError(.usage, "--cluster names \(address) twice") }
      found.append(address)
      if found.count > Self.maximumNodeCount { break }
    }
    guard 1...Self.maximumNodeCount ~= found.count else {
      throw ToolError(.usage, "--cluster must list 1 to \(Self.maximumNodeCount) nodes")
    }
    return found
  }

  /// The file's mode is not checked: a container gets the file with the owner and the mode that it has on the host.
  private static func secret(in path: String) throws(ToolError) -> [UInt8] {
    let hint = "create the secret once with `openssl rand -hex 32 >FILE`, and copy the file to all nodes"
    var status = stat()
    guard stat(path, &status) == 0 else { throw .system("cannot open the cluster secret \(path)", errno, hint: hint) }
    // Several processes read it, so a pipe would not do.
    guard status.st_mode & S_IFMT == S_IFREG else {
      throw ToolError(.usage, "the cluster secret \(path) is not a regular file", hint: hint)
    }
    var reader = try RecordReader(path: path, framing: .text)
    // Editors add and change line ends.
    let secret = status.st_size > 4 * secretCounts.upperBound ? [] : (try reader.next() ?? []).filter { $0 > 0x20 }
    guard secretCounts ~= secret.count else {
      throw ToolError(
        .usage,
        "the cluster secret \(path) must have \(secretCounts.lowerBound) to \(secretCounts.upperBound) characters",
        hint: hint)
    }
    return secret
  }
}

extension NamedCluster {
  /// Where a node of the cluster listens, given its `--listen`.
  package func listenAddresses(_ listen: [ListenAddress]) throws(ToolError) -> [TransportAddress] {
    let all = listen.isEmpty ? [listenAddress].compactMap(\.self) : listen.map(\.address).filter { $0 != .dht }
    guard all.contains(where: { if case .tcp(_, 1...) = $0 { true } else { false } }) else {
      throw ToolError(
        .usage, "--cluster requires --listen HOST:PORT, with the port at which the other nodes reach this node")
    }
    return all
  }
}
